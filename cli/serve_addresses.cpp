#include "cli/serve_addresses.h"

#include <fmt/format.h>
#include <unistd.h>

#include <set>

#include "base/os/interfaces.h"
#include "base/os/uv_socket.h"
#include "cli/client.h"
#include "config/console_address.h"

namespace covey {
namespace {

constexpr uint16_t kUsualS3Port = 3900;
constexpr int kPortsTriedMax = 100;

Result<Address> given_address(const char* option, std::string text, const std::string& usual_host) {
  if (text.starts_with("localhost:")) text.replace(0, text.find(':'), "127.0.0.1");
  const bool only_port = text.starts_with(':');
  std::optional<Address> address = parse_listen(only_port ? "0.0.0.0" + text : text);
  if (!address)
    return usage_error(fmt::format(
        "invalid value for {}: expected an address such as :9000 or 127.0.0.1:9000, got {}", option,
        toml_text(text)));
  if (only_port) address->host = usual_host;
  return *address;
}

Status try_listening(const Address& address) {
  TRY(const int fd, listen_on(address));
  ::close(fd);
  return {};
}

Status check_asked_port(const char* option, const Address& address) {
  const Status free = try_listening(address);
  if (free) return {};
  return fail(ErrorCode::kUnavailable,
              fmt::format("cannot listen on {} ({}); choose another address with {}", address.str(),
                          free.error().message, option));
}

// Hands out ports that are free, each once.
struct PortPicker {
  std::string host;
  std::set<uint16_t> used;

  std::string from(int first) {
    Address address{host, static_cast<uint16_t>(first)};
    for (int tried = 0; tried < kPortsTriedMax; ++tried, ++address.port)
      if (!used.contains(address.port) && try_listening(address)) break;
    used.insert(address.port);
    return toml_text(address.str());
  }
};

}  // namespace

// The other ports follow from that of S3, so that two stores that start together take different
// ones.
Result<std::vector<SettingValue>> address_settings(const Config& config,
                                                   const ServeAddresses& given) {
  const Address before = *parse_listen(config.listen_s3);
  Address s3 = before;
  if (!given.s3.empty()) {
    TRY(s3, given_address("--address", given.s3, "0.0.0.0"));
  }
  TRY_STATUS(check_asked_port("--address", s3));
  const bool moves = s3 != before;
  std::vector<SettingValue> settings;
  if (moves) settings.emplace_back("s3_listen", toml_text(s3.str()));
  PortPicker ports{s3.host, {s3.port}};
  if (given.console == "off") {
    settings.emplace_back("console_listen", toml_text(given.console));
  } else if (!given.console.empty()) {
    TRY(const Address console, given_address("--console-address", given.console, s3.host));
    if (!ports.used.insert(console.port).second)
      return usage_error("S3 and the console must use different ports");
    TRY_STATUS(check_asked_port("--console-address", console));
    settings.emplace_back("console_listen", toml_text(console.str()));
  } else if ((moves || given.is_new) && config.listen_console != "off") {
    const int step = kConsolePort - kUsualS3Port;
    const int port = s3.port + step <= UINT16_MAX ? s3.port + step : s3.port - step;
    settings.emplace_back("console_listen", ports.from(port));
  }
  const bool are_free = try_listening(*parse_listen(config.listen_gossip)) &&
                        try_listening(*parse_listen(config.listen_rpc));
  if (given.clustered || (!moves && are_free)) return settings;
  const bool usual = s3.port == kUsualS3Port;
  // Below the ports that the kernel gives to outgoing connections.
  settings.emplace_back("gossip_listen",
                        ports.from(usual ? s3.port + 1 : 10'000 + s3.port % 10'000));
  settings.emplace_back("rpc_listen", ports.from(usual ? s3.port + 2 : 20'000 + s3.port % 10'000));
  if (is_loopback(s3.host) != is_loopback(before.host))
    settings.emplace_back("broadcast", is_loopback(s3.host) ? "false" : "true");
  return settings;
}

}  // namespace covey
