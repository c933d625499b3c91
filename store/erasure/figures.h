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
  uint64_t column_bytes = 0;   // what the coded objects take here
  // Of objects' bytes. In a node's total, each live replica of a partition counts its part of the
  // first two.
  uint64_t coded_bytes = 0;
  uint64_t to_convert_bytes = 0;  // of those, what has the code of the other tolerance
  uint64_t unpaired_bytes = 0;    // of those, what the narrow code would leave as full copies
  uint64_t at_risk_bytes = 0;     // coded, and one more failure would lose it
};

}  // namespace covey
