// PendingBlock: the only block of a small body, while it crosses the line to another site. Its row
// follows at once, and does not wait for the answer (docs/internals/adr/0026-one-round-trip.md).
#pragma once

#include <optional>

#include "base/async/event.h"
#include "store/register/guard.h"

namespace covey {

struct PendingBlock {
  std::optional<BlockUnderWay> under_way;  // from its first durable copy on
  bool sent = false;                       // its last piece has left this site
  Event row_may_follow;                    // both in time, or `ended`
  Event ended;
  uint32_t compressed_bytes = 0;  // as in the extent; known before `row_may_follow`
  Status outcome;                 // of Blocks::put
};

}  // namespace covey
