#include "config/own_addresses.h"

#include "base/os/interfaces.h"

namespace covey {
namespace {

constexpr size_t kOwnAddressesMax = 4;

}  // namespace

Result<std::vector<Address>> own_addresses(const Config& config) {
  const Address listen = *parse_listen(config.listen_gossip);
  std::vector<Address> own;
  if (!config.advertise.empty()) own.push_back({config.advertise, listen.port});
  if (!unspecified(listen.host)) {
    own.push_back(listen);
    return own;
  }
  auto all = interface_addresses();
  if (all) {
    const bool ipv6 = listen.host.find(':') != std::string::npos;
    for (std::string& host : useful_addresses(*all, ipv6, kOwnAddressesMax))
      own.push_back({std::move(host), listen.port});
  }
  if (!own.empty()) return own;
  if (all)
    return fail(ErrorCode::kNotFound,
                "this box has no address that others reach: connect it to the network");
  return fail(all.code(), all.error().message +
                              ": set `advertise` in covey.toml to the one that others reach, and "
                              "restart covey");
}

}  // namespace covey
