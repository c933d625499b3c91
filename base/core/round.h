// Rounding to multiples, as files and disks want it.
#pragma once

#include <cstdint>

namespace covey {

constexpr uint64_t round_down(uint64_t n, uint64_t multiple) { return n / multiple * multiple; }
constexpr uint64_t divide_up(uint64_t n, uint64_t divisor) { return (n + divisor - 1) / divisor; }
constexpr uint64_t round_up(uint64_t n, uint64_t multiple) {
  return divide_up(n, multiple) * multiple;
}

}  // namespace covey
