#include "base/os/uv_socket.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "base/os/address.h"

namespace covey {
namespace {

constexpr auto kUndeliveredMax = std::chrono::seconds(20);
constexpr Duration kOutOfFilesPause = std::chrono::milliseconds(100);

struct SocketName {
  sockaddr_storage storage{};
  socklen_t size = 0;
  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&storage); }
};

SocketName socket_name(const Address& address) {
  SocketName name;
  if (is_local(address)) {
    auto& local = reinterpret_cast<sockaddr_un&>(name.storage);
    local.sun_family = AF_UNIX;
    const size_t size = address.host.copy(local.sun_path + 1, sizeof local.sun_path - 1, 1);
    name.size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + size);
  } else if (const auto numeric = to_sockaddr(address)) {
    name = {*numeric, sizeof(sockaddr_in6)};
  }
  return name;
}

std::unexpected<Error> socket_error(int error) {
  return fail(ErrorCode::kUnavailable, std::strerror(error));
}

void set_option(int fd, int level, int option, int value) {
  (void)::setsockopt(fd, level, option, &value, sizeof value);
}

int new_socket(const SocketName& name) {
  return ::socket(name.storage.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
}

// TCP sockets have no process at their other end.
bool is_of_another_process(int fd) {
  int family = 0;
  ucred other{};
  socklen_t size = sizeof family;
  (void)::getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &family, &size);
  if (family != AF_UNIX) return false;
  size = sizeof other;
  return ::getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &other, &size) != 0 || other.pid != ::getpid();
}

}  // namespace

static Result<int> bound_socket(const Address& address, bool listens) {
  const SocketName name = socket_name(address);
  const int fd = new_socket(name);
  if (fd < 0) return socket_error(errno);
  set_option(fd, SOL_SOCKET, SO_REUSEADDR, 1);
  set_option(fd, IPPROTO_IPV6, IPV6_V6ONLY, listens ? 0 : 1);
  if (::bind(fd, name.get(), name.size) == 0 && (!listens || ::listen(fd, SOMAXCONN) == 0))
    return fd;
  const int error = errno;
  ::close(fd);
  return socket_error(error);
}

Result<int> listen_on(const Address& address) {
  return bound_socket({widest_host(address.host), address.port}, true);
}

Result<int> bind_to(const Address& address) { return bound_socket(address, false); }

uint16_t local_port(int fd) {
  sockaddr_storage name{};
  socklen_t size = sizeof name;
  (void)::getsockname(fd, reinterpret_cast<sockaddr*>(&name), &size);
  return from_sockaddr(reinterpret_cast<sockaddr*>(&name)).port;
}

Socket::Socket(Sockets& owner, int fd)
    : owner_(owner), fd_(fd), path_(select_congestion_control(fd)), closed_(owner.closed_) {
  set_option(fd, IPPROTO_TCP, TCP_NODELAY, 1);
  limit_undelivered(kUndeliveredMax);
  auto poll = std::make_unique<uv_poll_t>();
  if (uv_poll_init(owner.loop_.uv(), poll.get(), fd) == 0) {
    poll->data = this;
    poll_.reset(poll.release());
  } else {
    closed_ = true;
  }
  owner.open_.insert(this);
}

Socket::~Socket() {
  owner_.open_.erase(this);
  poll_.reset();
  if (fd_ >= 0) ::close(fd_);
}

void Socket::watch() {
  if (watched_ == 0) return static_cast<void>(uv_poll_stop(poll_.get()));
  uv_poll_start(poll_.get(), watched_, [](uv_poll_t* poll, int error, int events) {
    const SocketRef self = static_cast<Socket*>(poll->data)->shared_from_this();
    // After an error, the next system call tells which one.
    if (error != 0 || (events & UV_READABLE) != 0) self->readable_.set();
    if (error != 0 || (events & UV_WRITABLE) != 0) self->writable_.set();
  });
}

Task<Status> Socket::wait(uv_poll_event event, TimePoint deadline) {
  bool in_time = true;
  if (!closed_) {
    Event& ready = event == UV_READABLE ? readable_ : writable_;
    ready.reset();
    watched_ |= event;
    watch();
    in_time = co_await ready.wait_until(owner_.loop_, deadline);
    watched_ &= ~event;
    watch();
  }
  if (closed_) co_return fail(ErrorCode::kUnavailable, "the connection was closed");
  if (!in_time) co_return fail(ErrorCode::kTimeout, "no response");
  co_return Status();
}

Task<Result<SocketRef>> Socket::accept() {
  for (;;) {
    const Status ready = co_await wait(UV_READABLE, owner_.loop_.after(std::chrono::hours(24)));
    if (ready.is(ErrorCode::kUnavailable)) co_return std::unexpected<Error>(ready.error());
    const int fd = ::accept4(fd_, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (fd >= 0 && !is_of_another_process(fd)) co_return owner_.adopt(fd);
    if (fd >= 0)
      ::close(fd);
    else if (errno != EAGAIN)
      co_await owner_.loop_.sleep(kOutOfFilesPause);
  }
}

Result<size_t> Socket::receive(std::span<char> into, int flags) {
  const ssize_t size = ::recv(fd_, into.data(), into.size(), flags);
  if (size > 0) return static_cast<size_t>(size);
  if (size == 0)
    return fail(ErrorCode::kUnavailable, "the connection was closed by the remote host");
  if (errno != EAGAIN && errno != EINTR) return socket_error(errno);
  return 0;
}

// It waits first, so that a busy socket leaves the others their turn.
Task<Result<size_t>> Socket::read_some(std::span<char> into, TimePoint deadline) {
  for (;;) {
    CO_TRY_STATUS(co_await wait(UV_READABLE, deadline));
    CO_TRY(const size_t size, receive(into));
    if (size > 0) co_return size;
  }
}

Task<Result<char>> Socket::peek(TimePoint deadline) {
  for (char next = 0;;) {
    CO_TRY_STATUS(co_await wait(UV_READABLE, deadline));
    CO_TRY(const size_t size, receive({&next, 1}, MSG_PEEK));
    if (size > 0) co_return next;
  }
}

Task<Status> Socket::fill(std::span<char> into, TimePoint deadline) {
  while (!into.empty()) {
    CO_TRY(const size_t size, receive(into));
    into = into.subspan(size);
    if (into.empty()) break;
    CO_TRY_STATUS(co_await wait(UV_READABLE, deadline));
  }
  co_return Status();
}

Task<Result<std::string>> Socket::read(size_t size, TimePoint deadline) {
  std::string bytes(size, '\0');
  CO_TRY_STATUS(co_await wait(UV_READABLE, deadline));
  CO_TRY_STATUS(co_await fill(bytes, deadline));
  co_return bytes;
}

Task<Status> Socket::write(std::string_view bytes, TimePoint deadline) {
  co_return co_await write_parts({&bytes, 1}, deadline);
}

Task<Status> Socket::write_parts(std::span<std::string_view> parts, TimePoint deadline) {
  for (;;) {
    std::array<iovec, kSocketPartsMax> vectors{};
    msghdr message{};
    message.msg_iov = vectors.data();
    for (const std::string_view part : parts)
      vectors.at(message.msg_iovlen++) = {const_cast<char*>(part.data()), part.size()};
    const ssize_t size = ::sendmsg(fd_, &message, MSG_NOSIGNAL);
    if (size < 0 && errno != EAGAIN && errno != EINTR) co_return socket_error(errno);
    size_t sent = size < 0 ? 0 : static_cast<size_t>(size), left = 0;
    for (std::string_view& part : parts) {
      const size_t of_part = std::min(sent, part.size());
      part.remove_prefix(of_part);
      sent -= of_part, left += part.size();
    }
    if (left == 0) co_return Status();
    CO_TRY_STATUS(co_await wait(UV_WRITABLE, deadline));
  }
}

void Socket::limit_undelivered(std::chrono::milliseconds most) const {
  set_option(fd_, IPPROTO_TCP, TCP_USER_TIMEOUT, static_cast<int>(most.count()));
}

int Socket::release() {
  closed_ = true;
  poll_.reset();
  return std::exchange(fd_, -1);
}

void Socket::close() {
  const SocketRef self = shared_from_this();
  closed_ = true;
  ::shutdown(fd_, SHUT_RDWR);
  readable_.set();
  writable_.set();
}

Address Socket::peer() const { return peer_of(fd_); }

Task<Result<SocketRef>> Sockets::connect(Address address, TimePoint deadline) {
  const SocketName name = socket_name(address);
  const int fd = new_socket(name);
  if (fd < 0) co_return socket_error(errno);
  SocketRef socket = adopt(fd);
  if (::connect(fd, name.get(), name.size) != 0 && errno != EINPROGRESS)
    co_return socket_error(errno);
  CO_TRY_STATUS(co_await socket->wait(UV_WRITABLE, deadline));
  int error = 0;
  socklen_t size = sizeof error;
  (void)::getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size);
  if (error != 0) co_return socket_error(error);
  socket->path_ = select_congestion_control(fd);
  co_return socket;
}

void Sockets::close_all() {
  closed_ = true;
  std::vector<SocketRef> all;
  for (Socket* socket : open_) all.push_back(socket->shared_from_this());
  for (const SocketRef& socket : all) socket->close();
}

}  // namespace covey
