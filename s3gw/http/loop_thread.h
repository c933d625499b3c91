// HttpLoopThread: a loop on a thread of its own that serves some connections of a server.
#pragma once

#include <memory>
#include <string>

#include "s3gw/http/connections.h"

namespace covey {

// Every function is called on `home`, the handler's loop.
class HttpLoopThread {
 public:
  HttpLoopThread(std::string name, UvLoop& home, HttpHandler& handler, HttpLimits limits,
                 HttpRelay::Prepare prepare);
  // REQUIRES: stop() has completed, or nothing was added.
  ~HttpLoopThread();

  // As those of HttpConnections.
  size_t count() const { return connections_.count(); }
  void add(int fd, std::string remote, std::shared_ptr<TlsContext> tls);
  void tick(HttpTick tick);
  Task<void> stop(TimePoint deadline);

 private:
  Task<void> stop_there(TimePoint deadline, Event& stopped);

  UvLoop& home_;
  UvLoop loop_;
  Scope at_home_, there_, stopping_;
  HttpRelay relay_;
  HttpConnections connections_;
};

}  // namespace covey
