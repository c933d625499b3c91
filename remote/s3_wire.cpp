#include "remote/s3_wire.h"

#include <fmt/format.h>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <system_error>

#include "base/os/address.h"
#include "base/os/uv_loop.h"

namespace covey {
namespace {

// How often a waiting wire looks for an interrupt, and for bytes that have left.
constexpr Duration kWireLook = std::chrono::milliseconds(200);
constexpr size_t kWireReadBytes = 64 << 10;
// What the kernel holds beyond the bytes that are on their way.
constexpr int kWireUnsentBytes = 128 << 10;

std::string errno_text(int number) { return std::generic_category().message(number); }

}  // namespace

struct S3Wire::Readiness {
  S3Wire& wire;
  int events;

  bool await_ready() noexcept { return false; }
  void await_suspend(std::coroutine_handle<> waiter) {
    wire.waiter_ = waiter;
    wire.timer_ = wire.clock_.schedule(wire.clock_.after(kWireLook),
                                       [waiting = &wire] { waiting->wake(false); });
    uv_poll_start(wire.poll_.get(), events,
                  [](uv_poll_t* poll, int, int) { static_cast<S3Wire*>(poll->data)->wake(true); });
  }
  void await_resume() noexcept {}
};

void S3Wire::wake(bool ready) {
  uv_poll_stop(poll_.get());
  clock_.cancel(timer_);
  ready_ = ready;
  std::exchange(waiter_, {}).resume();  // may destroy the wire
}

S3Wire::~S3Wire() {
  CHECK(!waiter_);
  poll_.reset();
  if (socket_ < 0) return;
  if (unsent_bytes() > 0) {
    const linger at_once{1, 0};
    setsockopt(socket_, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
  } else if (tls_ && !ended_ && SSL_is_init_finished(tls_)) {
    SSL_shutdown(tls_);
  }
  SSL_free(tls_);
  ERR_clear_error();
  close(socket_);
}

int S3Wire::unsent_bytes() const {
  int bytes = 0;
  return ioctl(socket_, SIOCOUTQ, &bytes) == 0 ? bytes : 0;
}

Task<Status> S3Wire::wait(int events, Duration stall) {
  TimePoint moved = clock_.now();
  for (int unsent = -1; !interrupted_;) {
    Readiness readiness{*this, events};
    co_await readiness;
    if (ready_ && !interrupted_) co_return Status();
    // On a slow line the kernel is still sending long after the last write.
    const int before = std::exchange(unsent, unsent_bytes());
    if (unsent < before) moved = clock_.now();
    if (clock_.now() - moved >= stall)
      co_return fail(ErrorCode::kTimeout,
                     fmt::format("nothing has moved for {:g} s", double(ms_of(stall)) / 1000));
  }
  co_return fail(ErrorCode::kCancelled, "it was stopped");
}

Task<Status> S3Wire::connect(Address to, Duration within) {
  const std::optional<sockaddr_storage> address = to_sockaddr(to);
  CHECK(address && socket_ < 0 && UvLoop::current());
  socket_ = socket(address->ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (socket_ < 0) co_return fail(ErrorCode::kUnavailable, errno_text(errno));
  auto poll = std::make_unique<uv_poll_t>();
  if (const int failed = uv_poll_init_socket(UvLoop::current()->uv(), poll.get(), socket_))
    co_return fail(ErrorCode::kUnavailable, uv_strerror(failed));
  poll->data = this;
  poll_.reset(poll.release());

  const int on = 1;
  setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  setsockopt(socket_, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &kWireUnsentBytes, sizeof kWireUnsentBytes);
  const socklen_t size = address->ss_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
  if (::connect(socket_, reinterpret_cast<const sockaddr*>(&*address), size) == 0)
    co_return Status();
  if (errno != EINPROGRESS) co_return fail(ErrorCode::kUnavailable, errno_text(errno));
  CO_TRY_STATUS(co_await wait(UV_WRITABLE, within));
  int failure = 0;
  socklen_t length = sizeof failure;
  getsockopt(socket_, SOL_SOCKET, SO_ERROR, &failure, &length);
  if (failure != 0) co_return fail(ErrorCode::kUnavailable, errno_text(failure));
  co_return Status();
}

int S3Wire::tls_wants(int returned) {
  const int number = errno;
  switch (SSL_get_error(tls_, returned)) {
    case SSL_ERROR_WANT_READ: return UV_READABLE;
    case SSL_ERROR_WANT_WRITE: return UV_WRITABLE;
    case SSL_ERROR_ZERO_RETURN: break;
    case SSL_ERROR_SYSCALL: broken_ = number != 0 ? errno_text(number) : ""; break;
    default: {
      const char* reason = ERR_reason_error_string(ERR_peek_last_error());
      broken_ = reason ? reason : "TLS failed";
    }
  }
  // The loop's other connections read the same queue of errors.
  ERR_clear_error();
  return 0;
}

Task<Status> S3Wire::shake_hands(SSL_CTX* context, Address server) {
  tls_ = SSL_new(context);
  if (!tls_ || SSL_set_fd(tls_, socket_) != 1)
    co_return fail(ErrorCode::kUnavailable, errno_text(ENOMEM));
  SSL_set_mode(tls_, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_RELEASE_BUFFERS);
  if (!to_sockaddr(server)) SSL_set_tlsext_host_name(tls_, server.host.c_str());
  for (;;) {
    ERR_clear_error();
    const int returned = SSL_connect(tls_);
    if (returned == 1) co_return Status();
    const int events = tls_wants(returned);
    if (events == 0) break;
    CO_TRY_STATUS(co_await wait(events, stall_));
  }
  ended_ = true;
  if (const long verdict = SSL_get_verify_result(tls_); verdict != X509_V_OK)
    co_return fail(ErrorCode::kDenied,
                   fmt::format("its certificate is not trusted ({}): check the host and --ca",
                               X509_verify_cert_error_string(verdict)));
  co_return fail(ErrorCode::kDenied,
                 fmt::format("TLS failed ({}): check that it speaks https on this port",
                             broken_.empty() ? "it closed the connection" : broken_));
}

int S3Wire::receive() {
  if (ended_ || !inbox_.empty()) return 0;
  char buffer[kWireReadBytes];
  size_t got = 0;
  if (tls_) {
    ERR_clear_error();
    if (const int returned = SSL_read_ex(tls_, buffer, sizeof buffer, &got); returned != 1) {
      if (const int events = tls_wants(returned)) return events;
    }
  } else if (const ssize_t n = recv(socket_, buffer, sizeof buffer, 0); n >= 0) {
    got = size_t(n);
  } else {
    if (errno == EAGAIN || errno == EINTR) return UV_READABLE;
    broken_ = errno_text(errno);
  }
  inbox_.assign(buffer, got);
  ended_ = got == 0;
  return 0;
}

bool S3Wire::is_quiet() { return receive() != 0; }

Task<Result<bool>> S3Wire::write(std::string_view bytes) {
  while (!bytes.empty()) {
    if (interrupted_) co_return fail(ErrorCode::kCancelled, "it was stopped");
    if (!is_quiet()) co_return false;
    size_t written = 0;
    int events = 0;
    if (tls_) {
      ERR_clear_error();
      const int returned = SSL_write_ex(tls_, bytes.data(), bytes.size(), &written);
      if (returned != 1) events = tls_wants(returned);
    } else if (const ssize_t n = send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL); n >= 0) {
      written = size_t(n);
    } else if (errno == EAGAIN || errno == EINTR) {
      events = UV_WRITABLE;
    }
    if (written == 0 && events == 0) co_return false;
    bytes.remove_prefix(written);
    if (events != 0) {
      CO_TRY_STATUS(co_await wait(events | UV_READABLE, stall_));
    }
  }
  co_return true;
}

Task<Result<std::string>> S3Wire::read() {
  if (interrupted_) co_return fail(ErrorCode::kCancelled, "it was stopped");
  while (const int events = receive()) {
    CO_TRY_STATUS(co_await wait(events, stall_));
  }
  if (inbox_.empty() && !broken_.empty()) co_return fail(ErrorCode::kUnavailable, broken_);
  co_return std::exchange(inbox_, {});
}

}  // namespace covey
