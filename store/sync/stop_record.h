// The stop record: what a node knew when it stopped cleanly. With it, the next start scans no index
// and compares only what has changed (docs/internals/adr/0034-change-log.md).
#pragma once

#include <optional>
#include <string>

#include "base/core/ids.h"
#include "store/block/index_summary.h"
#include "store/meta/kv.h"

namespace covey {

struct StopRecord {
  IndexSummary index;
  std::string logs;  // ChangeLog::save, then LogCursors::save
};

// Folds the store, and then writes the record. Any later write to the journal invalidates it.
// `boot` counts this node's starts. Errors: those of Kv.
Task<Status> write_stop_record(Kv& kv, NodeId node, uint64_t boot, StopRecord record);

// The record of the previous process, or nullopt if anything else has used the store since.
// `sequence`: Kv::durable_sequence() when this process opened it. Errors: kCorrupt, kIo.
Result<std::optional<StopRecord>> read_stop_record(Kv& kv, const NodeId& node, uint64_t boot,
                                                   uint64_t sequence);

}  // namespace covey
