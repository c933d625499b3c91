#include "s3gw/http/connections.h"

#include <unistd.h>

#include "s3gw/http/response.h"

namespace covey {
namespace {

constexpr Duration kStopPoll = std::chrono::milliseconds(20);

void delete_stream(uv_stream_t* stream) { delete reinterpret_cast<uv_any_handle*>(stream); }

}  // namespace

HttpConnections::HttpConnections(UvLoop& loop, HttpHandler& handler, HttpRelay* relay,
                                 HttpLimits limits)
    : loop_(loop), handler_(handler), relay_(relay), limits_(std::move(limits)) {
  limits_.hurried = [this] { return tick_.hurried; };
}

HttpConnections::~HttpConnections() { CHECK(connections_.empty()); }

void HttpConnections::add(int fd, bool unix_socket, std::string remote,
                          std::shared_ptr<TlsContext> tls) {
  auto* handle = new uv_any_handle;
  int opened = 0;
  if (unix_socket) {
    uv_pipe_init(loop_.uv(), &handle->pipe, 0);
    opened = uv_pipe_open(&handle->pipe, fd);
  } else {
    uv_tcp_init(loop_.uv(), &handle->tcp);
    opened = uv_tcp_open(&handle->tcp, fd);
  }
  if (opened != 0) ::close(fd);
  auto connection = std::make_shared<HttpConnection>(
      static_cast<HttpHost&>(*this), HttpConnection::Socket(&handle->stream, delete_stream),
      std::move(remote), std::move(tls));
  connections_.insert(connection.get());
  if (opened != 0) return connection->close();
  connection->open();
}

void HttpConnections::closed(HttpConnection& connection) {
  connections_.erase(&connection);
  --count_;
}

Task<HttpResponse> HttpConnections::handle(HttpConnection& connection, HttpRequest& request) {
  return relay_ ? relay_->handle(connection, request) : handler_.handle(request);
}

Task<HttpResponse> HttpConnections::refuse(HttpRequest& request, int status, std::string why) {
  if (!relay_) co_return handler_.refuse(request, status, why);
  co_return co_await relay_->refuse(request, status, std::move(why));
}

std::vector<std::shared_ptr<HttpConnection>> HttpConnections::all() const {
  std::vector<std::shared_ptr<HttpConnection>> all;
  all.reserve(connections_.size());
  for (HttpConnection* connection : connections_) all.push_back(connection->shared_from_this());
  return all;
}

void HttpConnections::tick(HttpTick tick) {
  tick_ = tick;
  for (const auto& connection : all()) connection->check_time();
}

std::string_view HttpConnections::date() {
  const WallTime now{loop_.wall_now().ms + tick_.clock_ahead_ms};
  if (now.ms / 1000 != date_second_) {
    date_second_ = now.ms / 1000;
    date_ = http_date(now);
  }
  return date_;
}

Task<void> HttpConnections::stop(TimePoint deadline) {
  draining_ = true;
  while (!connections_.empty()) {
    const bool late = loop_.now() >= deadline;
    for (const auto& connection : all())
      if (late || connection->idle()) connection->close();
    if (!connections_.empty()) co_await loop_.sleep(kStopPoll);
  }
  co_await loop_.yield();  // a closed connection may have posted the start of its answer
  co_await scope_.join();
}

}  // namespace covey
