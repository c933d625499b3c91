// HttpConnection: one client connection. It parses a request, runs the handler's coroutine, sends
// the response, then goes on with the next: responses keep the order of pipelined requests because
// requests are taken one at a time.
//
// Loop thread only. Lives as long as its socket is open or a handler runs for it (shared_ptr held
// by both).
#pragma once

#include <uv.h>

#include <atomic>
#include <coroutine>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/event.h"
#include "base/core/limits.h"
#include "base/os/uv_loop.h"
#include "s3gw/http/body_pace.h"
#include "s3gw/http/body_queue.h"
#include "s3gw/http/http.h"
#include "s3gw/http/http_limits.h"
#include "s3gw/http/parser.h"
#include "s3gw/http/tls.h"

namespace covey {

class HttpConnection;

// What a connection needs of its server.
class HttpHost {
 public:
  virtual ~HttpHost() = default;
  virtual UvLoop& loop() = 0;
  // As those of HttpHandler.
  virtual Task<HttpResponse> handle(HttpConnection& connection, HttpRequest& request) = 0;
  virtual Task<HttpResponse> refuse(HttpRequest& request, int status, std::string why) = 0;
  virtual const HttpLimits& limits() const = 0;
  virtual bool draining() const = 0;  // any thread
  virtual std::string_view date() = 0;
  // Starts the coroutine that answers the connection's request.
  virtual void start(Task<void> task) = 0;
  virtual void closed(HttpConnection& connection) = 0;
};

class HttpConnection : private HttpParser::BodySink,
                       private HttpBody,
                       public std::enable_shared_from_this<HttpConnection> {
 public:
  // An accepted uv_tcp_t or uv_pipe_t.
  using Socket = std::unique_ptr<uv_stream_t, void (*)(uv_stream_t*)>;
  HttpConnection(HttpHost& host, Socket stream, std::string remote,
                 std::shared_ptr<TlsContext> tls);

  void open();
  // Once a second: ends what took too long.
  void check_time();
  // No request is being answered: for draining.
  bool idle() const { return phase_ == Phase::kIdle; }
  void close();

  // What the handler's next read of the body would do: wait, return a piece, or find the end.
  enum class BodyState { kAwaited, kReady, kTaken };
  BodyState body_state() const;

 private:
  enum class Phase { kIdle, kHead, kAnswering, kRefusing, kLingering, kClosed };

  void received(std::string_view bytes);
  void take(std::string_view plain);  // through the parser, as far as it goes now
  void begin_request();
  void peer_ended();
  void on_body(std::string_view piece) override;
  Task<Result<Blob>> next(size_t max_bytes) override;
  void limit_read_ahead(bool on) override;
  // Any thread.
  bool ending() const override { return broken_ || peer_ended_ || host_.draining(); }

  Task<void> answer(std::shared_ptr<HttpConnection> self);
  Task<void> drain(std::shared_ptr<HttpConnection> self);
  Task<bool> send_response(HttpResponse response);
  Task<bool> send_stream(HttpResponse& response, std::string head, Blob first, bool chunked);
  Task<bool> send(std::vector<Blob> pieces);
  void next_request();
  void linger();
  Task<void> refuse(std::shared_ptr<HttpConnection> self, int status, std::string why);
  void send_tls_output();
  void read_on();
  void hold_back();
  void enter(Phase phase, Duration limit);

  HttpHost& host_;
  Socket stream_;
  std::shared_ptr<HttpConnection> keep_;  // while the socket is open
  std::string remote_;
  std::unique_ptr<TlsSession> tls_;
  size_t tls_queued_bytes_ = 0;  // records beside the responses, not yet taken by the socket
  HttpParser parser_;
  Phase phase_ = Phase::kIdle;
  TimePoint deadline_;

  std::string pending_;  // received, not yet parsed: pipelined requests
  Blob block_;           // what uv reads into while a large body arrives
  BodyQueue body_;
  BodyPace body_pace_;
  Event body_arrived_;
  bool body_wanted_ = false, body_late_ = false;
  bool reading_on_ = false, continue_sent_ = false, read_ahead_limited_ = false;
  std::atomic<bool> peer_ended_ = false, broken_ = false;
  bool close_after_ = false, writing_ = false;
  size_t undelivered_before_ = 0;  // when the deadline of the current write was set
  AnswerReport report_;            // of the answer under way
};

}  // namespace covey
