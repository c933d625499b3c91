// ClientConnection: HTTP/1.1 calls in turn, through libcurl, on one connection that it opens when
// it has none. It follows no redirect. If a kept connection closes before any answer, a call is
// sent once more, unless it has a stream. One thread at a time.
//
// Errors name the host, never the path: kUnavailable, kTimeout, kCancelled, kDenied (TLS),
// kTooLarge (the answer), kInvalid (the call, or the certificates of the options).
#pragma once

#include <array>
#include <chrono>

#include "remote/http_call.h"

struct curl_slist;

namespace covey {

struct Curl;

class ClientConnection {
 public:
  explicit ClientConnection(HttpOptions options) : options_(std::move(options)) {}
  ClientConnection(const ClientConnection&) = delete;
  ~ClientConnection();

  // Blocks until the whole answer is there, whatever its status. For threads and commands.
  Result<HttpReply> fetch(HttpCall call, size_t body_bytes_max);

  // The steps of a call, none of which blocks. Bytes move only in step(), so a caller that is slow
  // holds the server back. step() is due when fd() is readable, or after wait_ms().
  Status start(HttpCall call);
  void step();
  int fd() const { return epoll_; }
  int wait_ms() const;
  bool wants_piece() const;
  // REQUIRES: wants_piece(); all pieces together have HttpCall::stream_bytes.
  void give_piece(Blob piece);
  // The time until now was the caller's, and is no stall.
  void reset_stall() { transfer_.moved = Steady::now(); }

  // What has arrived. The status is 0 until the head is complete.
  HttpReply& reply() { return transfer_.reply; }
  const std::optional<Status>& result() const { return transfer_.result; }  // none: under way
  uint64_t sent_body_bytes() const;
  int connect_errno() const { return transfer_.connect_errno; }  // 0: connecting did not fail

 private:
  using Steady = std::chrono::steady_clock;
  struct Callbacks;
  struct Transfer {
    HttpCall call;
    std::string server;           // for messages
    const char* proxy = nullptr;  // its variable
    Blob piece;
    uint64_t given_bytes = 0;
    size_t head_bytes = 0, step_bytes = 0;
    bool connected = false, paused = false;
    int sends = 0, unsent_bytes = 0, connect_errno = 0;
    Steady::time_point sent, moved;
    HttpReply reply;
    std::optional<Status> result;
  };

  Status set_up();
  void check_time();
  void explain(int curl_code);
  void end_with(ErrorCode code, const std::string& why);
  long info(int name) const;

  const HttpOptions options_;
  const Curl* curl_ = nullptr;
  void *easy_ = nullptr, *multi_ = nullptr;
  curl_slist* headers_ = nullptr;
  int epoll_ = -1;  // has libcurl's sockets, which are several while it connects
  int socket_ = -1;
  std::array<char, 256> curl_error_{};
  Transfer transfer_;
};

}  // namespace covey
