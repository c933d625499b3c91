// Bodies that compress well, and bodies that do not compress.
#pragma once

#include <fmt/core.h>

#include <string>

#include "tests/sim/sim_host.h"

namespace covey {

inline std::string log_lines(SimRng& rng, size_t size) {
  std::string bytes;
  while (bytes.size() < size)
    bytes += fmt::format("{{\"level\":\"info\",\"path\":\"/items/{}\",\"status\":200,\"ms\":{}}}\n",
                         rng.below(100'000), rng.below(500));
  bytes.resize(size);
  return bytes;
}

inline std::string random_bytes(SimRng& rng, size_t size) {
  std::string bytes(size, '\0');
  for (char& byte : bytes) byte = static_cast<char>(rng.next());
  return bytes;
}

}  // namespace covey
