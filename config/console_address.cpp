#include "config/console_address.h"

#include <algorithm>

#include "base/os/interfaces.h"

namespace covey {
namespace {

// A whole cluster runs on this machine: port 3903 may belong to a node that starts later.
bool shares_machine(const Config& config) {
  const Address rpc = *parse_listen(config.listen_rpc);
  const bool loopback = is_loopback(rpc.host);
  return loopback && rpc.port != parse_listen(Config().listen_rpc)->port;
}

bool uses_port(const Config& config, uint16_t port) {
  const auto settings = {&config.listen_s3, &config.listen_rpc, &config.listen_admin};
  return std::any_of(settings.begin(), settings.end(), [port](const std::string* setting) {
    const auto address = parse_listen(*setting);
    return address && address->port == port;
  });
}

}  // namespace

std::optional<Address> console_address(const Config& config) {
  if (config.listen_console == "off") return std::nullopt;
  if (!config.listen_console.empty()) return parse_listen(config.listen_console);
  if (shares_machine(config)) return std::nullopt;
  Address address{parse_listen(config.listen_s3)->host, kConsolePort};
  while (uses_port(config, address.port)) ++address.port;
  return address;
}

}  // namespace covey
