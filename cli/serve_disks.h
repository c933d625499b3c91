// `covey serve` with several directories, each on its own disk.
#pragma once

#include "cli/serve_settings.h"

namespace covey {

// Runs the supervisor until it is stopped.
Exit serve_disks(const ServeOptions& options, const ServeEnvironment& from, ServeNode serve);

}  // namespace covey
