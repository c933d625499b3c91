// HttpConnections: the connections of one loop. On that loop only, except where noted.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <unordered_set>

#include "s3gw/http/connection.h"
#include "s3gw/http/relay.h"

namespace covey {

// What the handler's loop knows, and tells every loop once a second.
struct HttpTick {
  bool hurried = false;        // as HttpLimits::hurried
  int64_t clock_ahead_ms = 0;  // of the clock that dates answers, against the loop's
};

class HttpConnections final : private HttpHost {
 public:
  // `relay`: how to reach the handler; null if it lives on `loop`. Everything outlives this object.
  HttpConnections(UvLoop& loop, HttpHandler& handler, HttpRelay* relay, HttpLimits limits);
  // REQUIRES: stop() has completed, or nothing was added.
  ~HttpConnections() override;

  // Any thread. Each add() follows one of these, so that a connection counts on its way here.
  void expect() { ++count_; }
  size_t count() const { return count_; }
  // Takes the socket over. `tls` may be null.
  void add(int fd, bool unix_socket, std::string remote, std::shared_ptr<TlsContext> tls);

  // Ends what took too long.
  void tick(HttpTick tick);
  std::string_view date() override;
  // As HttpServer::stop.
  Task<void> stop(TimePoint deadline);

 private:
  UvLoop& loop() override { return loop_; }
  Task<HttpResponse> handle(HttpConnection& connection, HttpRequest& request) override;
  Task<HttpResponse> refuse(HttpRequest& request, int status, std::string why) override;
  const HttpLimits& limits() const override { return limits_; }
  bool draining() const override { return draining_; }
  void start(Task<void> task) override { scope_.spawn(std::move(task)); }
  void closed(HttpConnection& connection) override;
  // A copy, since closing one changes the set.
  std::vector<std::shared_ptr<HttpConnection>> all() const;

  UvLoop& loop_;
  HttpHandler& handler_;
  HttpRelay* relay_;
  HttpLimits limits_;
  HttpTick tick_;
  std::unordered_set<HttpConnection*> connections_;
  std::atomic<size_t> count_ = 0;
  std::atomic<bool> draining_ = false;
  Scope scope_;
  int64_t date_second_ = -1;
  std::string date_;
};

}  // namespace covey
