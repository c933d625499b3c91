// The name and the addresses of this machine, and which of them another one may reach.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"

namespace covey {

// Empty when the system does not say it.
std::string host_name();

struct InterfaceAddress {
  std::string interface;       // "eth0"
  std::string host;            // numeric
  std::string broadcast = {};  // reaches everybody on its network; IPv4 only, else empty
};

// Of all interfaces that are up. Errors: kDenied, when the system does not list them: a service
// needs AF_NETLINK for that.
Result<std::vector<InterfaceAddress>> interface_addresses();
// Their hosts alone; empty when the system does not list them.
std::vector<std::string> all_hosts();

// Of a numeric address.
inline bool is_loopback(std::string_view host) { return host.starts_with("127.") || host == "::1"; }

// What is worth telling others, IPv4 first: neither loopback, nor link-local, nor what containers
// and virtual machines have among themselves. Where there is nothing else, IPv4's link-local ones:
// two boxes on one cable have no others. (IPv6's mean nothing without the reader's own interface.)
// Pure.
std::vector<std::string> useful_addresses(const std::vector<InterfaceAddress>& all, size_t max);

inline constexpr std::string_view kAllIpv6Nodes = "ff02::1%";

// Where a datagram goes that is to reach every machine on the networks of `host`: of all networks
// when it stands for any address. As above, those of containers and virtual machines do not count.
// An interface without an IPv4 network gives kAllIpv6Nodes followed by its name. Pure.
std::vector<std::string> broadcast_addresses(const std::vector<InterfaceAddress>& all,
                                             std::string_view host);

}  // namespace covey
