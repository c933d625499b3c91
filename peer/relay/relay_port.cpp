#include "peer/relay/relay_port.h"

namespace covey {

Status RelayPort::listen(const Address& address) {
  TRY(const int fd, listen_on(address));
  port_ = local_port(fd);
  loop_.post(
      [this, fd] { scope_.spawn(take_connections(sockets_.adopt(fd), listeners_.front())); });
  return {};
}

void RelayPort::accept(int fd, Greeter greet) {
  loop_.post([this, fd, greet = std::move(greet)] {
    listeners_.push_back({greet});
    scope_.spawn(take_connections(sockets_.adopt(fd), listeners_.back()));
  });
}

Task<void> RelayPort::take_connections(SocketRef socket, Listener& listener) {
  for (;;) {
    auto next = co_await socket->accept();
    if (!next) co_return;
    scope_.spawn(serve(std::move(*next), listener));
  }
}

void RelayPort::visit(Address box) {
  loop_.post([this, box] { scope_.spawn(connect(box)); });
}

Task<void> RelayPort::connect(Address box) {
  auto socket = co_await sockets_.connect(box, loop_.after(kExchangeLasts));
  if (socket) co_await serve(std::move(*socket), listeners_.front());
}

Task<void> RelayPort::serve(SocketRef socket, Listener& listener) {
  std::list<SocketRef>& strangers = listener.strangers;
  if (strangers.size() >= kStrangersMax) strangers.front()->close();
  const auto place = strangers.insert(strangers.end(), socket);
  co_await listener.greet(socket, loop_.after(kTunnelOpensWithin));
  strangers.erase(place);
}

Task<void> RelayPort::greet_for_relay(SocketRef socket, TimePoint deadline) {
  const auto mark = co_await socket->read(1, deadline);
  if (mark && mark->front() == kExchangeMark) co_await exchanges_.serve(socket);
  if (mark && mark->front() == kTunnelMark) {
    const auto ticket = co_await socket->read(kTicketBytes, deadline);
    if (ticket) tunnels_.arrive(*ticket, socket);
  }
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
