// S3Wire: a TCP connection, with or without TLS, for one coroutine at a time on a UvLoop.
// Errors: kTimeout (no byte has moved for `stall`), kCancelled, kUnavailable (there is no
// connection, or it broke), kDenied (TLS failed).
#pragma once

#include <openssl/types.h>

#include <coroutine>
#include <string>
#include <string_view>

#include "base/async/clock.h"
#include "base/async/net.h"
#include "base/core/result.h"
#include "base/os/handle.h"

namespace covey {

class S3Wire {
 public:
  // `clock` and `interrupted` outlive it.
  S3Wire(Clock& clock, const bool& interrupted, Duration stall)
      : clock_(clock), interrupted_(interrupted), stall_(stall) {}
  S3Wire(const S3Wire&) = delete;
  // What was written and has not left yet is dropped.
  ~S3Wire();

  // REQUIRES: `to` is numeric; it is called once.
  Task<Status> connect(Address to, Duration within);
  Task<Status> shake_hands(SSL_CTX* context, Address server);

  // Returns false, with bytes left, as soon as the server sends something or closes: it may refuse
  // a request before it has read it. `bytes` stay valid until the task ends.
  Task<Result<bool>> write(std::string_view bytes);
  // Empty at the end of the stream.
  Task<Result<std::string>> read();
  // Whether the connection is open and the server has sent nothing. It does not wait.
  bool is_quiet();

 private:
  struct Readiness;
  Task<Status> wait(int events, Duration stall);
  void wake(bool ready);
  // Into `inbox_`, without waiting. Returns the events to wait for; 0: something came, or the end.
  int receive();
  // After a call of OpenSSL that did not finish: the events to wait for; 0: it has failed.
  int tls_wants(int returned);
  int unsent_bytes() const;

  Clock& clock_;
  const bool& interrupted_;
  const Duration stall_;
  int socket_ = -1;
  SSL* tls_ = nullptr;
  UvHandle<uv_poll_t> poll_;
  std::coroutine_handle<> waiter_;
  TimerId timer_ = 0;
  bool ready_ = false;
  std::string inbox_;
  bool ended_ = false;
  std::string broken_;  // why it has ended; empty: the server closed it
};

}  // namespace covey
