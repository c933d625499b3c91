#pragma once

#include "config/bootstrap.h"
#include "config/config.h"

namespace covey {

// Runs a node until SIGTERM or SIGINT; the exit code of `covey serve`.
// An exception of a library aborts the node: nothing would clean up after it.
int serve_node(const Config& settings, const Bootstrap* bootstrap);

}  // namespace covey
