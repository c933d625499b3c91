#include "config/own_addresses.h"

#include <algorithm>

#include "base/os/interfaces.h"
#include "config/console_address.h"

namespace covey {
namespace {

constexpr size_t kOwnAddressesMax = 4;

std::vector<Address> tcp_listeners(const Config& config) {
  std::vector<Address> all;
  for (const auto& address : {parse_listen(config.listen_s3), parse_listen(config.listen_rpc),
                              parse_listen(config.listen_admin), console_address(config)})
    if (address) all.push_back(*address);
  return all;
}

}  // namespace

Result<std::vector<Address>> own_addresses(const Config& config) {
  const Address listen = *parse_listen(config.listen_gossip);
  std::vector<Address> own;
  for (const std::string& host : config.advertise) own.push_back({host, listen.port});
  if (!unspecified(listen.host)) {
    own.push_back(listen);
    return own;
  }
  auto all = interface_addresses();
  if (all) {
    for (std::string& host : useful_addresses(*all, kOwnAddressesMax))
      own.push_back({std::move(host), listen.port});
  }
  if (!own.empty()) return own;
  if (all)
    return fail(
        ErrorCode::kNotFound,
        "this machine has no address that other nodes can reach; connect it to the network");
  return fail(all.code(), all.error().message +
                              "; set `advertise` in covey.toml to an address that other nodes can "
                              "reach, and restart Covey");
}

std::optional<Address> relay_address(const Config& config) {
  const Address gossip = *parse_listen(config.listen_gossip);
  if (std::ranges::count(tcp_listeners(config), gossip.port, &Address::port) > 0)
    return std::nullopt;
  return gossip;
}

std::optional<Address> ipv6_twin(const Config& config, const Address& address) {
  const auto has_it = [&address](const Address& other) {
    return is_ipv6(other.host) && other.port == address.port;
  };
  if (address.host != "0.0.0.0" || address.port == 0 ||
      std::ranges::any_of(tcp_listeners(config), has_it))
    return std::nullopt;
  return Address{"::", address.port};
}

}  // namespace covey
