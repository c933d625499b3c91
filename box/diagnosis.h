// Explains a failed setup or start by examining the node's directories. A file system is judged by
// what it does, because the same type works or fails depending on its driver and mount options.
// The calls block.
#pragma once

#include <string>

#include "config/config.h"

namespace covey {

// Each returns the cause and its fix, or an empty string if it finds nothing wrong.
std::string diagnose_directories(const Config& config);
std::string diagnose_private_files(const std::string& directory);

}  // namespace covey
