// ConsoleEndpoint: serves the console on the address of `console_listen`.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "console/console.h"
#include "node/s3_endpoint.h"

namespace covey {

class ConsoleEndpoint {
 public:
  // Everything outlives it. Listens at once. If that fails, the node goes on without a console.
  // `shared` sockets replace `console_listen`.
  ConsoleEndpoint(UvLoop& loop, const Config& config, S3Endpoint& s3, Admin& admin, Peers& peers,
                  const std::vector<int>& shared);

  // What is under way may finish until the deadline.
  Task<void> stop(TimePoint deadline) { return http_.stop(deadline); }
  // For new connections. Does nothing without TLS.
  void use_certificate(std::shared_ptr<TlsContext> tls);

  uint16_t port() const { return http_.port(); }  // 0: it does not listen
  const std::vector<Problem>& problems() const { return problems_; }

 private:
  Status listen(const Config& config, const Address& address, const std::vector<int>& shared);

  Console console_;
  HttpServer http_;
  std::vector<Problem> problems_;
};

}  // namespace covey
