// covey who BUCKET/KEY: who read, wrote, copied or deleted an object.
#pragma once

#include <cstdint>
#include <string>

#include "cli/commands.h"

namespace covey {

// `last`: how many deeds, the latest. 0 when all nodes told of theirs.
int run_who(const CliOptions& options, uint64_t last);

}  // namespace covey
