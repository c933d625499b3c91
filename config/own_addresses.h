// Where others reach this node.
#pragma once

#include <vector>

#include "config/config.h"

namespace covey {

inline constexpr size_t kAdvertisedMax = 4;

// For gossip, the best first: `advertise`, then what the node listens on, or each address of this
// box when it listens on all. Errors: without `advertise`, kDenied when the system does not list
// the addresses, kNotFound when there is none; the message says what to do.
Result<std::vector<Address>> own_addresses(const Config& config);

// Where the node takes tunnels and gossip over TCP. nullopt: another of its listeners has that
// port.
std::optional<Address> relay_address(const Config& config);
// [::] with the port of `address`, if that is 0.0.0.0 and no other setting has the port for IPv6.
std::optional<Address> ipv6_twin(const Config& config, const Address& address);

}  // namespace covey
