#include "node/s3_endpoint.h"

#include <fmt/format.h>
#include <openssl/x509.h>

#include "base/core/human.h"
#include "base/os/descriptors.h"
#include "config/live_config.h"
#include "config/own_addresses.h"
#include "remote/web_fetch.h"
#include "s3gw/auth/auth.h"
#include "s3gw/iam/oidc.h"
#include "s3gw/iam/service.h"

namespace covey {
namespace {

// Bodies that come slowly, when others wait for their memory.
constexpr Duration kHurryAfter = std::chrono::seconds(2);
constexpr std::chrono::milliseconds kCertificateRenewWithin = std::chrono::days(14);

}  // namespace

S3Endpoint::S3Endpoint(Deps deps)
    : deps_(std::move(deps)),
      web_(std::make_unique<WebFetch>(kSignInsMax + 1)),  // one more for the keys of issuers
      oidc_(std::make_unique<OidcKeys>(deps_.loop, std::bind_front(&WebFetch::get, web_.get()))),
      iam_api_(make_iam_api(IamDeps{deps_.storage.accounts(), *oidc_})),
      gateway_(std::make_unique<Gateway>(deps_.runtime, deps_.storage.objects().store(),
                                         deps_.storage.accounts().users(), gateway_settings())),
      guard_(*gateway_, deps_.loop, deps_.config.memory_cap_bytes),
      gate_(guard_, [this](const HttpRequest& request) { return deps_.mode.refusal(request); }),
      http_(deps_.loop, gate_, limits()) {
  guard_.start();
}

S3Endpoint::~S3Endpoint() = default;

GatewaySettings S3Endpoint::gateway_settings() {
  GatewaySettings settings;
  settings.region = deps_.config.region;
  settings.closed_buckets = deps_.config.new_buckets == "closed";
  if (!deps_.config.s3_domain.empty()) settings.domains.push_back(deps_.config.s3_domain);
  settings.health = deps_.health;
  settings.any_region = deps_.config.any_region;
  settings.ignore_acls = deps_.config.ignore_acls;
  settings.any_role = deps_.config.any_role;
  settings.cors_origins = deps_.config.cors_origins;
  settings.watcher = &deps_.log;
  settings.encrypts_always = deps_.config.encryption != "off";
  settings.accounts = &deps_.storage.accounts();
  settings.services = iam_api_.get();
  settings.level = [this] { return deps_.cluster.layout()->level; };
  for (const auto& feature : deps_.storage.features())
    feature->add_s3(deps_.storage.object_stage(), settings);
  return settings;
}

HttpLimits S3Endpoint::limits() const {
  HttpLimits limits;
  limits.connections_max = descriptor_budget().s3_connections;
  if (limits.connections_max < kHttpConnectionsMax)
    limits.on_refused_connection = note_descriptor_shortage;
  limits.hurried = [this] { return deps_.storage.memory().bodies.longest_wait() > kHurryAfter; };
  return limits;
}

Status S3Endpoint::listen(const std::vector<int>& shared) {
  TRY(auto tls, load_tls(deps_.config));
  http_.set_tls(std::move(tls));
  http_.set_clock(deps_.runtime.clock);
  http_.spread(deps_.config.gateway_loops, prepare_signature);
  if (!shared.empty()) return http_.listen_shared(shared);
  const Address address = *parse_listen(deps_.config.listen_s3);
  TRY_STATUS(http_.listen(address));
  if (const auto twin = ipv6_twin(deps_.config, address))
    (void)http_.listen(*twin);  // a box may lack IPv6
  return {};
}

Task<void> S3Endpoint::stop(TimePoint deadline) {
  co_await http_.stop(deadline);
  guard_.stop();
}

bool S3Endpoint::use_certificate(std::shared_ptr<TlsContext> tls) {
  if (!tls || !http_.tls()) return false;
  const bool other = X509_cmp(SSL_CTX_get0_certificate(tls->get()),
                              SSL_CTX_get0_certificate(http_.tls()->get())) != 0;
  http_.set_tls(std::move(tls));
  return other;
}

void S3Endpoint::tell_metrics(MetricText& out) const {
  MemoryBudget& memory = deps_.storage.memory();
  out.add("covey_s3_connections", "Open S3 client connections.", http_.connections());
  out.add("covey_s3_bodies_bytes", "Memory used by request and response bodies in transit.",
          memory.bodies.used());
  out.add("covey_s3_bodies_waiting", "Requests waiting for buffer memory.",
          memory.bodies.waiting());
  out.add("covey_s3_slowed_down_total", "Requests rejected because memory was low.",
          guard_.refused());
  if (const TlsContext* tls = http_.tls())
    out.add("covey_s3_certificate_expiry_timestamp_seconds", "Expiry time of the TLS certificate.",
            static_cast<double>(tls->expires().ms) / 1000);
}

std::vector<Problem> S3Endpoint::problems() const {
  const TlsContext* tls = http_.tls();
  if (!tls) return {};
  const int64_t left_ms = tls->expires().ms - deps_.runtime.clock.wall_now().ms;
  if (left_ms > kCertificateRenewWithin.count()) return {};
  const Config& config = deps_.config;
  Problem problem;
  problem.kind = "certificate-ends", problem.node = config.name;
  if (left_ms <= 0) problem.severity = Severity::kBroken;
  problem.what = fmt::format("node {}: certificate {} {}", config.name, config.tls_certificate,
                             left_ms > 0 ? "expires in " + human_span(left_ms)
                                         : "expired " + human_span(-left_ms) + " ago");
  problem.over = "node " + config.name + ": the certificate was renewed";
  problem.means = "clients that verify certificates reject this node";
  if (left_ms > 0) problem.means += " once the certificate expires";
  problem.next = {"renew the certificate, then reload " + config.name + ": systemctl reload covey"};
  return {problem};
}

}  // namespace covey
