// How far the profiles of one node's blocks are, as of its last count.
#pragma once

#include <cstdint>

namespace covey {

struct ErasureFigures {
  uint64_t freed_bytes = 0;    // by coding
  uint64_t codable_bytes = 0;  // what coding of every class would free besides
  uint64_t to_free_bytes = 0;  // of those, what the classes ask for
  uint64_t to_undo_bytes = 0;  // copies that have to come back
  uint64_t to_move_bytes = 0;  // to slow folders
  // Of objects' bytes. Each live replica of a partition counts its part of `coded_bytes`.
  uint64_t coded_bytes = 0;
  uint64_t at_risk_bytes = 0;  // coded, and another replica is down
};

}  // namespace covey
