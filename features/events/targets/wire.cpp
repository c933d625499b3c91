#include "features/events/targets/wire.h"

#include <fmt/format.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <unistd.h>

#include <system_error>

#include "base/os/address.h"

namespace covey {
namespace {

std::unexpected<Error> socket_failure(int number) {
  return fail(ErrorCode::kUnavailable, std::generic_category().message(number));
}

std::unexpected<Error> closed_by_server() {
  return fail(ErrorCode::kUnavailable, "the server closed the connection");
}

}  // namespace

Result<std::unique_ptr<TargetWire>> TargetWire::open(const Address& server, TargetTrust* trust,
                                                     const SendDeadline& deadline) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const std::string port = std::to_string(server.port);
  if (const int failed = getaddrinfo(server.host.c_str(), port.c_str(), &hints, &found))
    return fail(ErrorCode::kUnavailable,
                fmt::format("cannot resolve '{}': {}", server.host, gai_strerror(failed)));
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found, freeaddrinfo);

  Status last;
  for (const addrinfo* at = found; at; at = at->ai_next) {
    const int made = socket(at->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (made < 0) {
      last = socket_failure(errno);
      continue;
    }
    std::unique_ptr<TargetWire> wire(new TargetWire(made, from_sockaddr(at->ai_addr)));
    // An address that stays silent leaves time for the next one.
    const SendDeadline share(deadline.left_ms() / 2);
    last = wire->connect_to(at->ai_addr, at->ai_addrlen, at->ai_next ? share : deadline);
    if (!last) continue;
    if (trust) {
      TRY(SSL_CTX * context, trust->context(server.host));
      TRY_STATUS(wire->shake_hands(context, server, deadline));
    }
    return wire;
  }
  return fail(last.code(),
              fmt::format("cannot connect to {}: {}", server.str(), last.error().message));
}

TargetWire::~TargetWire() {
  if (tls_ && SSL_is_init_finished(tls_)) SSL_shutdown(tls_);
  SSL_free(tls_);
  ERR_clear_error();
  close(socket_);
}

Status TargetWire::connect_to(const void* address, size_t size, const SendDeadline& deadline) {
  const int on = 1;
  setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  if (connect(socket_, static_cast<const sockaddr*>(address), socklen_t(size)) == 0) return {};
  if (errno != EINPROGRESS) return socket_failure(errno);
  TRY_STATUS(wait_for(POLLOUT, deadline));
  int failure = 0;
  socklen_t length = sizeof failure;
  getsockopt(socket_, SOL_SOCKET, SO_ERROR, &failure, &length);
  if (failure != 0) return socket_failure(failure);
  return {};
}

Status TargetWire::shake_hands(SSL_CTX* context, const Address& server,
                               const SendDeadline& deadline) {
  tls_ = SSL_new(context);
  if (!tls_ || SSL_set_fd(tls_, socket_) != 1) return socket_failure(ENOMEM);
  if (!to_sockaddr(server)) SSL_set_tlsext_host_name(tls_, server.host.c_str());
  for (;;) {
    ERR_clear_error();
    const int returned = SSL_connect(tls_);
    if (returned == 1) return {};
    const Status ready = wait_for_tls(returned, deadline);
    if (ready) continue;
    if (const long verdict = SSL_get_verify_result(tls_); verdict != X509_V_OK)
      return fail(
          ErrorCode::kDenied,
          fmt::format("the certificate of {} is not trusted ({}); check the host name and --ca",
                      server.str(), X509_verify_cert_error_string(verdict)));
    return fail(ErrorCode::kDenied, fmt::format("TLS handshake with {} failed: {}", server.str(),
                                                ready.error().message));
  }
}

Status TargetWire::wait_for(short events, const SendDeadline& deadline) {
  pollfd one{socket_, events, 0};
  while (const int left = deadline.left_ms()) {
    const int ready = poll(&one, 1, left);
    if (ready > 0) return {};
    if (ready < 0 && errno != EINTR) return socket_failure(errno);
  }
  return deadline.missed("no response");
}

Status TargetWire::wait_for_tls(int returned, const SendDeadline& deadline) {
  switch (SSL_get_error(tls_, returned)) {
    case SSL_ERROR_WANT_READ: return wait_for(POLLIN, deadline);
    case SSL_ERROR_WANT_WRITE: return wait_for(POLLOUT, deadline);
    case SSL_ERROR_SSL: {
      const char* reason = ERR_reason_error_string(ERR_peek_last_error());
      return fail(ErrorCode::kUnavailable, reason ? reason : "TLS error");
    }
    default: return closed_by_server();
  }
}

Status TargetWire::write(std::string_view bytes, const SendDeadline& deadline) {
  while (!bytes.empty()) {
    size_t written = 0;
    if (tls_) {
      ERR_clear_error();
      const int returned = SSL_write_ex(tls_, bytes.data(), bytes.size(), &written);
      if (returned != 1) {
        TRY_STATUS(wait_for_tls(returned, deadline));
      }
    } else if (const ssize_t n = send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL); n >= 0) {
      written = size_t(n);
    } else {
      if (errno != EAGAIN && errno != EINTR) return socket_failure(errno);
      TRY_STATUS(wait_for(POLLOUT, deadline));
    }
    bytes.remove_prefix(written);
  }
  return {};
}

Result<size_t> TargetWire::read(std::span<char> into, const SendDeadline& deadline) {
  // An answer is seldom there already, so waiting first saves a system call.
  if (!tls_ || !SSL_has_pending(tls_)) {
    TRY_STATUS(wait_for(POLLIN, deadline));
  }
  for (;;) {
    if (tls_) {
      ERR_clear_error();
      size_t got = 0;
      const int returned = SSL_read_ex(tls_, into.data(), into.size(), &got);
      if (returned == 1) return got;
      TRY_STATUS(wait_for_tls(returned, deadline));
      continue;
    }
    const ssize_t got = recv(socket_, into.data(), into.size(), 0);
    if (got > 0) return size_t(got);
    if (got == 0) return closed_by_server();
    if (errno != EAGAIN && errno != EINTR) return socket_failure(errno);
    TRY_STATUS(wait_for(POLLIN, deadline));
  }
}

}  // namespace covey
