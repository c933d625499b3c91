// S3Endpoint: answers S3 on the address of `s3_listen`. A request passes the HTTP server, the gate
// (read_only_mode.h), the memory guard and the gateway (s3gw/ops).
#pragma once

#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "cluster/layout/cluster.h"
#include "config/config.h"
#include "logs/request_log.h"
#include "node/memory_guard.h"
#include "node/read_only_mode.h"
#include "node/s3_gate.h"
#include "node/storage.h"
#include "report/metric_text.h"
#include "report/problems.h"
#include "s3gw/http/server.h"
#include "s3gw/ops/gateway.h"

namespace covey {

class OidcKeys;
class WebFetch;

class S3Endpoint {
 public:
  struct Deps {
    UvLoop& loop;
    Runtime runtime;
    const Config& config;
    Storage& storage;
    const Cluster& cluster;
    const ReadOnlyMode& mode;
    RequestLog& log;
    // Answers /-/health: GatewaySettings.
    std::function<Task<HttpResponse>(std::string what)> health;
  };
  // Everything in `deps` outlives it. REQUIRES: the storage was started.
  explicit S3Endpoint(Deps deps);
  // REQUIRES: stop() has completed.
  ~S3Endpoint();

  // `shared` sockets replace `s3_listen`. Errors: as HttpServer::listen and load_tls().
  Status listen(const std::vector<int>& shared);
  // What is under way may finish until the deadline.
  Task<void> stop(TimePoint deadline);

  void set_memory_cap(uint64_t bytes) { guard_.set_cap(bytes); }
  // For new connections. False: they had this certificate already, or there is no TLS here.
  bool use_certificate(std::shared_ptr<TlsContext> tls);

  // For the console, on whose port S3 answers, too.
  Gateway& gateway() { return *gateway_; }
  HttpHandler& handler() { return gate_; }
  HttpLimits limits() const;
  // For its single sign-on.
  WebFetch& web() { return *web_; }
  OidcKeys& oidc() { return *oidc_; }

  const RequestCounters& counters() const { return gateway_->counters(); }
  void tell_metrics(MetricText& out) const;
  std::vector<Problem> problems() const;  // of the certificate

 private:
  GatewaySettings gateway_settings();

  Deps deps_;
  std::unique_ptr<WebFetch> web_;
  std::unique_ptr<OidcKeys> oidc_;
  std::unique_ptr<ServiceApi> iam_api_;
  std::unique_ptr<Gateway> gateway_;
  MemoryGuard guard_;
  S3Gate gate_;
  HttpServer http_;
};

}  // namespace covey
