// Where others reach this node.
#pragma once

#include <vector>

#include "config/config.h"

namespace covey {

// For gossip, the best first: `advertise`, then what the node listens on, or each address of this
// box when it listens on all. Errors: without `advertise`, kDenied when the system does not list
// the addresses, kNotFound when there is none; the message says what to do.
Result<std::vector<Address>> own_addresses(const Config& config);

}  // namespace covey
