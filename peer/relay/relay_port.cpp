#include "peer/relay/relay_port.h"

namespace covey {

Status RelayPort::listen(const Address& address) {
  TRY(const int fd, listen_on(address));
  port_ = local_port(fd);
  loop_.post([this, fd] { scope_.spawn(take_connections(sockets_.adopt(fd))); });
  return {};
}

Task<void> RelayPort::take_connections(SocketRef listener) {
  for (;;) {
    auto socket = co_await listener->accept();
    if (!socket) co_return;
    scope_.spawn(serve(std::move(*socket)));
  }
}

void RelayPort::visit(Address box) {
  loop_.post([this, box] { scope_.spawn(connect(box)); });
}

Task<void> RelayPort::connect(Address box) {
  auto socket = co_await sockets_.connect(box, loop_.after(kExchangeLasts));
  if (socket) co_await serve(std::move(*socket));
}

Task<void> RelayPort::serve(SocketRef socket) {
  if (strangers_.size() >= kStrangersMax) strangers_.front()->close();
  const auto place = strangers_.insert(strangers_.end(), socket);
  const TimePoint deadline = loop_.after(kTunnelOpensWithin);
  const auto mark = co_await socket->read(1, deadline);
  if (mark && mark->front() == kExchangeMark) co_await exchanges_.serve(socket);
  if (mark && mark->front() == kTunnelMark) {
    const auto ticket = co_await socket->read(kTicketBytes, deadline);
    if (ticket) tunnels_.arrive(*ticket, socket);
  }
  strangers_.erase(place);
}

Task<void> RelayPort::end(std::promise<void>& ended) {
  scope_.request_stop();
  sockets_.close_all();
  tunnels_.cancel_all();
  co_await scope_.join();
  ended.set_value();
}

void RelayPort::stop() {
  if (!loop_.has_thread()) return;
  Scope ending;
  std::promise<void> ended;
  loop_.post([&] { ending.spawn(end(ended)); });
  ended.get_future().wait();
  loop_.join();
}

}  // namespace covey
