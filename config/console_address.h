// Where the console listens. Pure.
#pragma once

#include <optional>

#include "config/config.h"

namespace covey {

inline constexpr uint16_t kConsolePort = 3903;

// nullopt: this node has no console.
//
// Settings without `console_listen` may be older than the console, and have to work as before. So
// the default takes no port that they name, and no address that S3 is kept away from.
std::optional<Address> console_address(const Config& config);

}  // namespace covey
