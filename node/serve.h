#pragma once

#include "config/config.h"

namespace covey {

// Runs a node until SIGTERM or SIGINT; the exit code of `covey serve`.
int serve_node(const Config& settings);

}  // namespace covey
