// The release of this program.
#pragma once

namespace covey {

inline constexpr const char* kCoveyVersion = "0.2.0";

}  // namespace covey
