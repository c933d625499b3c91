// The command line of programs that run a scenario for a range of seeds:
// [--seed FIRST] [--seeds N] [--trace] [--log]
#pragma once

#include <cstdint>
#include <cstdlib>
#include <string>

#include "base/core/log.h"
#include "tests/sim/cluster/trace.h"

namespace covey::sim {

struct SeedOptions {
  uint64_t first = 1, seeds = 1;
  Trace::Print print = Trace::Print::kNothing;
};

// Also sets the log level.
inline SeedOptions parse_seed_options(int argc, char** argv) {
  SeedOptions options;
  set_log_level("off");
  for (int i = 1; i < argc; ++i) {
    const std::string arg = argv[i];
    if (arg == "--trace") options.print = Trace::Print::kLines;
    if (arg == "--log") set_log_level("debug");
    if (arg == "--seeds" && i + 1 < argc) options.seeds = std::strtoull(argv[++i], nullptr, 10);
    if (arg == "--seed" && i + 1 < argc) options.first = std::strtoull(argv[++i], nullptr, 10);
  }
  return options;
}

}  // namespace covey::sim
