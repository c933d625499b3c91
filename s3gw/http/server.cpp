#include "s3gw/http/server.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>

#include "base/async/beat.h"
#include "base/core/log.h"
#include "base/os/socket_path.h"
#include "base/os/uv_socket.h"
#include "s3gw/http/loop_thread.h"
#include "s3gw/http/response.h"

namespace covey {
namespace {

constexpr int kBacklog = 1024;
constexpr Duration kTick = std::chrono::seconds(1);

std::string peer_of(uv_tcp_t* tcp) {
  sockaddr_storage from{};
  int size = sizeof from;
  char host[64] = "?";
  if (uv_tcp_getpeername(tcp, reinterpret_cast<sockaddr*>(&from), &size) != 0) return host;
  Address address;
  if (from.ss_family == AF_INET6) {
    auto* v6 = reinterpret_cast<sockaddr_in6*>(&from);
    uv_ip6_name(v6, host, sizeof host);
    address.port = ntohs(v6->sin6_port);
  } else {
    auto* v4 = reinterpret_cast<sockaddr_in*>(&from);
    uv_ip4_name(v4, host, sizeof host);
    address.port = ntohs(v4->sin_port);
  }
  address.host = host;
  return address.str();
}

// As whom the process at the other end of a Unix socket runs.
std::string user_of(uv_handle_t* pipe) {
  uv_os_fd_t fd = -1;
  ucred peer{};
  socklen_t size = sizeof peer;
  if (uv_fileno(pipe, &fd) != 0 || getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0)
    return "unix";
  return "uid " + std::to_string(peer.uid);
}

}  // namespace

struct HttpServer::Listener {
  HttpServer* server;
  bool unix_socket;
  uv_stream_t* handle;               // freed when its close completes
  std::unique_ptr<SocketPath> path;  // libuv removes the file by this name

  static void free_on_close(uv_handle_t* closed) {
    if (closed->type == UV_TCP) {
      delete reinterpret_cast<uv_tcp_t*>(closed);
    } else {
      delete reinterpret_cast<uv_pipe_t*>(closed);
    }
  }
  ~Listener() { uv_close(reinterpret_cast<uv_handle_t*>(handle), free_on_close); }
};

HttpServer::HttpServer(UvLoop& loop, HttpHandler& handler, HttpLimits limits)
    : loop_(loop),
      handler_(handler),
      limits_(std::move(limits)),
      here_(loop, handler, nullptr, limits_) {}

HttpServer::~HttpServer() {
  if (ticker_ != 0) loop_.cancel(ticker_);
}

void HttpServer::spread(size_t loops, const HttpRelay::Prepare& prepare) {
  for (size_t i = 0; i < loops; ++i)
    threads_.push_back(std::make_unique<HttpLoopThread>("gateway-" + std::to_string(i), loop_,
                                                        handler_, limits_, prepare));
}

size_t HttpServer::connections() const {
  size_t count = here_.count();
  for (const auto& thread : threads_) count += thread->count();
  return count;
}

Status HttpServer::listen(const Address& address) {
  sockaddr_storage at{};
  bool v6 = address.host.find(':') != std::string::npos;
  int parsed =
      v6 ? uv_ip6_addr(address.host.c_str(), address.port, reinterpret_cast<sockaddr_in6*>(&at))
         : uv_ip4_addr(address.host.c_str(), address.port, reinterpret_cast<sockaddr_in*>(&at));
  if (parsed != 0)
    return fail(ErrorCode::kInvalid, address.str() + " is not a valid IP address and port");
  return listen_tcp(address.str(), [&](uv_tcp_t* tcp) {
    return uv_tcp_bind(tcp, reinterpret_cast<sockaddr*>(&at), v6 ? UV_TCP_IPV6ONLY : 0);
  });
}

Status HttpServer::listen_shared(const std::vector<int>& sockets) {
  for (const int socket : sockets) {
    TRY_STATUS(listen_tcp("port " + std::to_string(local_port(socket)), [socket](uv_tcp_t* tcp) {
      return uv_tcp_open(tcp, ::fcntl(socket, F_DUPFD_CLOEXEC, 0));
    }));
  }
  return {};
}

Status HttpServer::listen_tcp(const std::string& name, const std::function<int(uv_tcp_t*)>& bind) {
  auto* tcp = new uv_tcp_t;
  uv_tcp_init(loop_.uv(), tcp);
  auto listener =
      std::unique_ptr<Listener>(new Listener{this, false, reinterpret_cast<uv_stream_t*>(tcp)});
  tcp->data = listener.get();
  int bound = bind(tcp);
  if (bound == 0) {
    bound = uv_listen(listener->handle, kBacklog, [](uv_stream_t* stream, int status) {
      auto& from = *static_cast<Listener*>(stream->data);
      if (status == 0) from.server->accept(from);
    });
  }
  if (bound != 0) {
    return fail(bound == UV_EADDRINUSE ? ErrorCode::kAlreadyExists : ErrorCode::kInvalid,
                "cannot listen on " + name + ": " + uv_strerror(bound));
  }
  uv_os_fd_t socket = -1;
  uv_fileno(reinterpret_cast<uv_handle_t*>(tcp), &socket);
  port_ = local_port(socket);
  listeners_.push_back(std::move(listener));
  if (ticker_ == 0) tick();
  return {};
}

// Makes room for a socket at `path`: a file left behind by a process that ended goes, one that
// somebody listens on stays.
static Status clear_socket_file(const std::string& path, const std::string& name) {
  sockaddr_un at{};
  at.sun_family = AF_UNIX;
  if (name.size() >= sizeof at.sun_path)
    return fail(ErrorCode::kInvalid, path + " is too long for a socket path (maximum " +
                                         std::to_string(sizeof at.sun_path - 1) + " bytes)");
  std::memcpy(at.sun_path, name.c_str(), name.size() + 1);
  struct stat seen{};
  if (lstat(path.c_str(), &seen) != 0) return {};
  if (!S_ISSOCK(seen.st_mode))
    return fail(ErrorCode::kAlreadyExists, path + " exists and is not a socket; remove it");
  int probe = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (probe < 0) return fail(ErrorCode::kIo, std::string("socket: ") + std::strerror(errno));
  bool answered = connect(probe, reinterpret_cast<sockaddr*>(&at), sizeof at) == 0;
  bool free = !answered && errno == ECONNREFUSED;
  ::close(probe);
  if (!free) return fail(ErrorCode::kAlreadyExists, "another process is listening on " + path);
  unlink(path.c_str());
  return {};
}

Status HttpServer::listen_unix(const std::string& path) {
  auto fitting = std::make_unique<SocketPath>(path);
  TRY_STATUS(clear_socket_file(path, fitting->name()));
  auto* pipe = new uv_pipe_t;
  uv_pipe_init(loop_.uv(), pipe, 0);
  auto listener =
      std::unique_ptr<Listener>(new Listener{this, true, reinterpret_cast<uv_stream_t*>(pipe)});
  pipe->data = listener.get();
  mode_t mask = umask(0177);
  int bound = uv_pipe_bind(pipe, fitting->name().c_str());
  listener->path = std::move(fitting);
  umask(mask);
  if (bound == 0) {
    bound = uv_listen(listener->handle, kBacklog, [](uv_stream_t* stream, int status) {
      auto& from = *static_cast<Listener*>(stream->data);
      if (status == 0) from.server->accept(from);
    });
  }
  if (bound != 0)
    return fail(ErrorCode::kInvalid, "cannot listen on " + path + ": " + uv_strerror(bound));
  listeners_.push_back(std::move(listener));
  if (ticker_ == 0) tick();
  return {};
}

// libuv binds a socket to the loop that accepts it. So the loop that serves it gets a duplicate.
void HttpServer::accept(Listener& listener) {
  const UvHandle<uv_any_handle> accepted(new uv_any_handle);
  if (listener.unix_socket) {
    uv_pipe_init(loop_.uv(), &accepted->pipe, 0);
  } else {
    uv_tcp_init(loop_.uv(), &accepted->tcp);
  }
  uv_os_fd_t fd = -1;
  if (uv_accept(listener.handle, &accepted->stream) != 0 || uv_fileno(&accepted->handle, &fd) != 0)
    return;
  if (!listener.unix_socket) uv_tcp_nodelay(&accepted->tcp, 1);
  std::string remote = listener.unix_socket ? user_of(&accepted->handle) : peer_of(&accepted->tcp);
  if (connections() >= limits_.connections_max) return turn_away(fd, std::move(remote));
  const int kept = ::fcntl(fd, F_DUPFD_CLOEXEC, 0);
  if (kept < 0) return turn_away(fd, std::move(remote));
  if (listener.unix_socket || threads_.empty()) {
    here_.expect();
    return here_.add(kept, listener.unix_socket, std::move(remote),
                     listener.unix_socket ? nullptr : tls_);
  }
  auto fewer = [](const auto& a, const auto& b) { return a->count() < b->count(); };
  (*std::min_element(threads_.begin(), threads_.end(), fewer))->add(kept, std::move(remote), tls_);
}

void HttpServer::turn_away(int fd, std::string remote) {
  if (limits_.on_refused_connection) limits_.on_refused_connection();
  if (tls_) return;
  HttpRequest unread;
  unread.remote = std::move(remote);
  HttpResponse busy = handler_.refuse(unread, 503, "too many connections");
  Framing framing;
  framing.close = true;
  framing.content_length = static_cast<int64_t>(busy.body.size());
  std::string bytes = format_head(busy, framing, here_.date());
  bytes.append(busy.body.view());
  (void)::send(fd, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  const TimePoint now = loop_.now();
  const HttpTransfer transfer{now, busy.status, 0, busy.body.size(), now, true};
  if (busy.counter) busy.counter->count(transfer);
  if (busy.report) busy.report->sent(transfer);
}

void HttpServer::tick() {
  HttpTick tick{.hurried = limits_.hurried && limits_.hurried()};
  if (clock_ != &loop_) tick.clock_ahead_ms = clock_->wall_now().ms - loop_.wall_now().ms;
  here_.tick(tick);
  for (const auto& thread : threads_) thread->tick(tick);
  ticker_ = loop_.schedule(on_beat(loop_.now(), kTick), [this] { this->tick(); });
}

Task<void> HttpServer::stop(TimePoint deadline) {
  listeners_.clear();
  Scope stopping;
  for (const auto& thread : threads_) stopping.spawn(thread->stop(deadline));
  co_await here_.stop(deadline);
  co_await stopping.join();
  threads_.clear();
}

}  // namespace covey
