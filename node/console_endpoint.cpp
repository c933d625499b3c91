#include "node/console_endpoint.h"

#include <fmt/format.h>

#include "base/core/text.h"
#include "base/os/descriptors.h"
#include "config/console_address.h"
#include "config/live_config.h"
#include "config/own_addresses.h"

namespace covey {

static HttpLimits console_limits(HttpLimits limits) {
  limits.connections_max = descriptor_budget().console_connections;
  limits.on_refused_connection = nullptr;
  return limits;
}

ConsoleEndpoint::ConsoleEndpoint(UvLoop& loop, const Config& config, S3Endpoint& s3, Admin& admin,
                                 Peers& peers, const std::vector<int>& shared)
    : console_(s3.gateway(), s3.handler(), admin, peers, config.name),
      http_(loop, console_, console_limits(s3.limits())) {
  const std::optional<Address> address = console_address(config);
  if (!address) return;
  http_.set_clock(s3.gateway().runtime().clock);
  const Status listens = listen(config, *address, shared);
  if (listens) {
    if (has_word("0.0.0.0 ::", address->host) ||
        address->host == parse_listen(config.listen_s3)->host)
      s3.gateway().set_console_port(port());
    log_info("serving the console on {}://{}", http_.tls() ? "https" : "http", address->str());
    return;
  }
  Problem problem;
  problem.kind = "no-console", problem.node = config.name;
  // Without the setting nobody has asked for a console.
  problem.severity = config.listen_console.empty() ? Severity::kNote : Severity::kWarning;
  problem.what =
      fmt::format("node {} cannot serve the console: {}", config.name, listens.error().message);
  problem.means = "S3 requests are not affected";
  problem.next = {
      fmt::format("set console_listen in {} to a free port or to \"off\", then restart {}: "
                  "systemctl restart covey",
                  config.file, config.name)};
  problems_.push_back(std::move(problem));
}

Status ConsoleEndpoint::listen(const Config& config, const Address& address,
                               const std::vector<int>& shared) {
  TRY(auto tls, load_tls(config));
  http_.set_tls(std::move(tls));
  if (!shared.empty()) return http_.listen_shared(shared);
  TRY_STATUS(http_.listen(address));
  if (const auto twin = ipv6_twin(config, address))
    (void)http_.listen(*twin);  // a box may lack IPv6
  return {};
}

void ConsoleEndpoint::use_certificate(std::shared_ptr<TlsContext> tls) {
  if (tls && http_.tls()) http_.set_tls(std::move(tls));
}

}  // namespace covey
