// Addresses as people write them, as the kernel wants them, and names looked up.
#pragma once

#include <sys/socket.h>

#include <future>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/net.h"
#include "base/core/result.h"

namespace covey {

// "192.168.1.7:3901", "[fd00::7]:3901", "fd00::7" or "box.local" (with `default_port`; 0: a port
// is required). The host may be a name: see resolve(). Errors: kInvalid.
Result<Address> parse_address(std::string_view text, uint16_t default_port = 0);

// A numeric address as a socket address; nullopt if the host is a name.
std::optional<sockaddr_storage> to_sockaddr(const Address& address);
// The other way; an IPv4 address mapped into IPv6 comes back as IPv4.
Address from_sockaddr(const sockaddr* address);

// The other end of a connected socket; empty if it has none.
Address peer_of(int fd);
// What to bind in place of `host`: "::" for 0.0.0.0 if the kernel has IPv6, so that a node needs no
// setting on a network without IPv4.
std::string widest_host(const std::string& host);

// The numeric addresses of a host name (or the address itself), IPv4 first. The resolver may take
// long and cannot be interrupted, so it gets a thread of its own that nobody waits for.
// Errors: kNotFound (no such name), kUnavailable (no answer now).
using Resolved = Result<std::vector<Address>>;
std::future<Resolved> resolve(Address address);
inline bool is_ready(const std::future<Resolved>& lookup) {
  return lookup.valid() && lookup.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
}

}  // namespace covey
