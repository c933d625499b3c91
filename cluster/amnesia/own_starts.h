// What a node stores about its own starts: their number, the latest ones, and whether its peers
// have rejected it (docs/internals/adr/0004-amnesia.md).
#pragma once

#include <optional>
#include <string>

#include "cluster/amnesia/sessions.h"
#include "store/meta/kv.h"

namespace covey {

// Counts this start durably and returns its number, from 1. A `session` other than 0 is added to
// the history. Call it before any other write. Errors: kCorrupt, kNoSpace, kIo.
Task<Result<uint64_t>> count_start(Kv& kv, uint64_t session);
// Errors: kCorrupt, kIo.
Result<StartHistory> load_start_history(Kv& kv);
// Adds to `batch` that an operator has accepted whatever the node lost before its start `boot`.
void accept_lost_writes(WriteBatch& batch, uint64_t boot);

struct Rejection {
  uint32_t recoveries = 0;  // a later recovery of the cluster lifts it
  std::string why;
};
// Errors: those of Kv::write.
Task<Status> store_rejection(Kv& kv, NodeId self, Rejection rejection);
// Errors: kCorrupt, kIo.
Result<std::optional<Rejection>> load_rejection(Kv& kv, const NodeId& self);

}  // namespace covey
