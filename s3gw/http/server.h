// HttpServer: listens on TCP addresses or a Unix socket and hands requests to one handler.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/async/net.h"
#include "base/async/scope.h"
#include "s3gw/http/connections.h"

namespace covey {

class HttpLoopThread;

class HttpServer {
 public:
  // Everything outlives it. Loop thread only, the destructor too.
  HttpServer(UvLoop& loop, HttpHandler& handler, HttpLimits limits = {});
  // REQUIRES: stop() has completed, or nothing was ever listened on.
  ~HttpServer();

  // So many further loops serve the TCP connections, and each new one goes to the loop with the
  // fewest. The handler still runs on this loop only. REQUIRES: nothing is listened on yet.
  void spread(size_t loops, const HttpRelay::Prepare& prepare);

  // Numeric address; port 0 takes a free one (see port()). Errors: kInvalid (bad address),
  // kAlreadyExists (in use).
  Status listen(const Address& address);
  // Bound sockets that other processes may accept from, too. The caller keeps the descriptors.
  // Errors: as above.
  Status listen_shared(const std::vector<int>& sockets);
  // Replaces a socket file that nobody listens on; mode 0600.
  Status listen_unix(const std::string& path);
  uint16_t port() const { return port_; }

  // New connections speak TLS under this certificate; null: plain. May change while serving.
  void set_tls(std::shared_ptr<TlsContext> tls) { tls_ = std::move(tls); }
  const TlsContext* tls() const { return tls_.get(); }

  // What answers are dated by; else the loop's. It outlives this object.
  void set_clock(const Clock& clock) { clock_ = &clock; }

  size_t connections() const;

  // No new connections or requests; what is under way may finish until the deadline, then it is cut
  // off.
  Task<void> stop(TimePoint deadline);

 private:
  struct Listener;
  Status listen_tcp(const std::string& name, const std::function<int(uv_tcp_t*)>& bind);
  void accept(Listener& listener);
  void turn_away(int fd, std::string remote);
  void tick();

  UvLoop& loop_;
  const Clock* clock_ = &loop_;
  HttpHandler& handler_;
  HttpLimits limits_;
  std::shared_ptr<TlsContext> tls_;
  std::vector<std::unique_ptr<Listener>> listeners_;
  HttpConnections here_;
  std::vector<std::unique_ptr<HttpLoopThread>> threads_;
  TimerId ticker_ = 0;
  uint16_t port_ = 0;
};

}  // namespace covey
