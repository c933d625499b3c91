// Error::detail of kCorrupt for a row that is damaged on one node. The other replicas have the row,
// so a request can succeed once that node is repaired.
#pragma once

namespace covey {

inline constexpr const char* kDamagedRow = "damaged-row";

}  // namespace covey
