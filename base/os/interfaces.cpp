#include "base/os/interfaces.h"

#include <netinet/in.h>
#include <unistd.h>
#include <uv.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "base/os/address.h"

namespace covey {
namespace {

// How docker, podman, LXC, libvirt and Kubernetes call their bridges and the ends of their cables.
constexpr std::array<std::string_view, 9> kInternal = {"docker", "br-",    "veth",  "virbr", "vnet",
                                                       "lxc",    "podman", "lxdbr", "cni"};

bool begins_with_any(std::string_view text, const auto& beginnings) {
  return std::any_of(beginnings.begin(), beginnings.end(),
                     [text](std::string_view begin) { return text.starts_with(begin); });
}

enum class Kind { kIpv4, kIpv6, kIpv4LinkLocal, kUseless };

Kind kind_of(const InterfaceAddress& one) {
  constexpr std::array<std::string_view, 5> kIpv6Useless = {"fe8", "fe9", "fea", "feb", "::"};
  if (begins_with_any(one.interface, kInternal)) return Kind::kUseless;
  if (one.host.find(':') != std::string::npos)
    return begins_with_any(one.host, kIpv6Useless) ? Kind::kUseless : Kind::kIpv6;
  if (one.host.starts_with("127.") || one.host.starts_with("0.")) return Kind::kUseless;
  return one.host.starts_with("169.254.") ? Kind::kIpv4LinkLocal : Kind::kIpv4;
}

}  // namespace

std::string host_name() {
  char name[256] = "";
  if (::gethostname(name, sizeof name - 1) != 0) return {};
  return name;
}

namespace {

// Empty for a network of one or two machines, which has none.
std::string broadcast_of(const uv_interface_address_t& one) {
  if (one.address.address4.sin_family != AF_INET || one.is_internal) return {};
  sockaddr_in last = one.address.address4;
  const uint32_t others = ~one.netmask.netmask4.sin_addr.s_addr;
  if (ntohl(others) < 3) return {};
  last.sin_addr.s_addr |= others;
  return from_sockaddr(reinterpret_cast<const sockaddr*>(&last)).host;
}

}  // namespace

Result<std::vector<InterfaceAddress>> interface_addresses() {
  uv_interface_address_t* found = nullptr;
  int count = 0;
  if (int error = uv_interface_addresses(&found, &count); error != 0)
    return fail(ErrorCode::kDenied,
                std::string("cannot list the network addresses of this machine (") +
                    uv_strerror(error) + ")");
  std::vector<InterfaceAddress> all;
  for (int i = 0; i < count; ++i)
    all.push_back({found[i].name,
                   from_sockaddr(reinterpret_cast<const sockaddr*>(&found[i].address)).host,
                   broadcast_of(found[i])});
  uv_free_interface_addresses(found, count);
  return all;
}

std::vector<std::string> all_hosts() {
  std::vector<std::string> hosts;
  auto all = interface_addresses();
  if (!all) return hosts;
  for (InterfaceAddress& one : *all) hosts.push_back(std::move(one.host));
  return hosts;
}

std::vector<std::string> useful_addresses(const std::vector<InterfaceAddress>& all, size_t max) {
  std::vector<std::string> hosts;
  auto take = [&](Kind kind) {
    for (const InterfaceAddress& one : all) {
      bool known = std::find(hosts.begin(), hosts.end(), one.host) != hosts.end();
      if (kind_of(one) == kind && !known && hosts.size() < max) hosts.push_back(one.host);
    }
  };
  take(Kind::kIpv4);
  take(Kind::kIpv6);
  if (hosts.empty()) take(Kind::kIpv4LinkLocal);
  return hosts;
}

std::vector<std::string> broadcast_addresses(const std::vector<InterfaceAddress>& all,
                                             std::string_view host) {
  const bool any = unspecified(host);
  std::vector<std::string> found;
  for (const InterfaceAddress& one : all) {
    const auto has_broadcast = [&one](const InterfaceAddress& other) {
      return other.interface == one.interface && !other.broadcast.empty();
    };
    const bool ipv6_only = kind_of(one) == Kind::kIpv6 && std::ranges::none_of(all, has_broadcast);
    const std::string to = ipv6_only ? std::string(kAllIpv6Nodes) + one.interface : one.broadcast;
    const bool known = std::find(found.begin(), found.end(), to) != found.end();
    if (to.empty() || known || kind_of(one) == Kind::kUseless) continue;
    if (any || one.host == host) found.push_back(to);
  }
  return found;
}

}  // namespace covey
