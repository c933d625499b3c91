// Work on the files of a node that does not run, in a process of its own.
#pragma once

#include <functional>
#include <string>

#include "base/async/runtime.h"
#include "base/async/task.h"
#include "base/core/result.h"
#include "config/config.h"

namespace covey {

// Runs `work` under the lock that a running node holds. When root does it, as the user whose files
// they are: the node could not open what belongs to root. Errors: kAlreadyExists (a node runs), and
// what `work` returns.
Status offline(const Config& config, const std::string& log_level,
               const std::function<Task<Status>(Runtime)>& work);

}  // namespace covey
