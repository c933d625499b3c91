// What can be seen of a box from within, whether or not its node runs: clock, memory, limits,
// disks, files.
#pragma once

#include "base/os/resources.h"
#include "config/config.h"
#include "doctor/finding.h"

namespace covey {

// Blocks for up to about a second and a half for each disk. `runs`: this is the node's own process.
Findings examine_box(const Config& config, bool runs);

// What adjtimex() says of the clock. `state`: what it returned; negative, it is not permitted.
void judge_clock(int state, Notes& notes);
// Whether `memory_cap` fits into what the process may use.
void judge_memory(const Resources& own, const Config& config, Notes& notes);

}  // namespace covey
