// The limit and the default of `memory_cap`.
#pragma once

#include <algorithm>

#include "base/core/limits.h"
#include "base/os/resources.h"
#include "config/config.h"

namespace covey {

inline constexpr uint64_t kMemoryCapBytesMin = 64 * kMiB;

// The page cache needs the rest of the memory. The map of the metadata, the program and its stacks
// need the rest of the addresses.
inline uint64_t usual_memory_cap(const Resources& own) {
  const uint64_t fits = std::min(own.memory_bytes / 2, own.address_bytes / 4) / kMiB * kMiB;
  return std::clamp(fits, kMemoryCapBytesMin, Config().memory_cap_bytes);
}

}  // namespace covey
