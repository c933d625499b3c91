// `covey reload`.
#pragma once

#include "cli/commands.h"

namespace covey {

int run_reload(const CliOptions& options);

}  // namespace covey
