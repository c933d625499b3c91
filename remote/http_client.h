// HttpClient: HTTP for the coroutines of a UvLoop, with bodies as streams. Calls may overlap, each
// on a ClientConnection of its own. Idle connections are kept for a while.
#pragma once

#include <deque>

#include "remote/client_connection.h"

namespace covey {

class HttpClient {
 public:
  // `clock` outlives it.
  HttpClient(Clock& clock, HttpOptions options) : clock_(clock), options_(std::move(options)) {}
  // REQUIRES: no call is under way.
  ~HttpClient() {
    if (timer_ != 0) clock_.cancel(timer_);
  }

  // Returns after the head of the answer, whatever its status; the body is HttpReply::stream.
  // `stream` gives exactly `call.stream_bytes`, or an error. Errors: that, and ClientConnection's.
  Task<Result<HttpReply>> open(HttpCall call, std::unique_ptr<BodyReader> stream);
  // Every call under way ends soon with kCancelled, and so does every later one.
  void interrupt();

 private:
  class Exchange;
  struct Idle {
    std::string origin;
    std::unique_ptr<ClientConnection> connection;
    TimePoint since;
  };
  std::unique_ptr<ClientConnection> take(const std::string& origin);
  void keep(std::string origin, std::unique_ptr<ClientConnection> connection);
  void close_old();

  Clock& clock_;
  const HttpOptions options_;
  bool interrupted_ = false;
  std::deque<Idle> idle_;  // the oldest first
  TimerId timer_ = 0;
};

}  // namespace covey
