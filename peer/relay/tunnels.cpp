#include "peer/relay/tunnels.h"

#include <sodium.h>

#include "base/core/limits.h"

namespace covey {
namespace {

constexpr size_t kTunnelBufferBytes = 32 * kKiB;

}  // namespace

Ticket new_ticket() {
  Ticket ticket(kTicketBytes, '\0');
  randombytes_buf(ticket.data(), ticket.size());
  return ticket;
}

Address new_local_address() {
  return {kLocalSocketMark + ("covey-" + hex_encode(new_ticket())), 0};
}

bool Tunnels::reserve(const NodeId& node) {
  const std::lock_guard lock(mutex_);
  if (reserved_.size() >= kTunnelsMax || reserved_.count(node) >= kTunnelsOfNodeMax) return false;
  reserved_.insert(node);
  return true;
}

Result<Tunnels::Entrance> Tunnels::open_entrance(NodeId node, EntranceEvents events) {
  Entrance entrance{new_local_address(), nullptr};
  TRY(const int fd, listen_on(entrance.address));
  auto listener = std::make_shared<SocketRef>();
  loop_.post([this, listener, fd, node, events = std::move(events)] {
    *listener = sockets_.adopt(fd);
    scope_.spawn(take_callers(*listener, node, events));
  });
  entrance.keeps_open = {nullptr, [this, listener](void*) {
                           loop_.post([listener] { std::exchange(*listener, nullptr)->close(); });
                         }};
  return entrance;
}

Task<void> Tunnels::take_callers(SocketRef listener, NodeId node, EntranceEvents events) {
  for (;;) {
    auto caller = co_await listener->accept();
    if (!caller) co_return;
    if (!reserve(node)) continue;
    const Ticket ticket = new_ticket();
    scope_.spawn(run(ticket, node, false, events.failed));
    arrive(ticket, std::move(*caller));
    events.dialled(ticket);
  }
}

Status Tunnels::expect(Ticket ticket, NodeId asker) {
  if (!reserve(asker))
    return fail(ErrorCode::kOverloaded, "the node is relaying too many connections");
  loop_.post([this, ticket, asker] { scope_.spawn(run(ticket, asker, true, nullptr)); });
  return {};
}

void Tunnels::dial(Ticket ticket, Address relay) {
  loop_.post([this, ticket, relay] { scope_.spawn(connect(ticket, relay)); });
}

void Tunnels::answer(Ticket ticket, NodeId asker, Address port, Address server) {
  loop_.post([this, ticket, asker, port, server] {
    if (waiting_.contains(ticket) || !reserve(asker)) return;
    scope_.spawn(run(ticket, asker, false, nullptr));
    scope_.spawn(connect(ticket, port));
    scope_.spawn(connect(ticket, server));
  });
}

void Tunnels::cancel(Ticket ticket) {
  loop_.post([this, ticket] { give_up(ticket, std::nullopt); });
}

void Tunnels::cancel_all() {
  while (!waiting_.empty()) give_up(waiting_.begin()->first, std::nullopt);
}

void Tunnels::give_up(const Ticket& ticket, std::optional<std::string> failure) {
  const auto found = waiting_.find(ticket);
  if (found == waiting_.end()) return;
  found->second->failure = std::move(failure);
  found->second->settled.set();
}

Task<void> Tunnels::connect(Ticket ticket, Address address) {
  // Before the tunnel's own time is over, so that the failure has this reason.
  const TimePoint deadline = loop_.after(kTunnelOpensWithin / 2);
  auto socket = co_await sockets_.connect(address, deadline);
  if (!socket) co_return give_up(ticket, socket.error().message);
  const std::string greeting = is_local(address) ? "" : kTunnelMark + ticket;
  const Status sent = co_await (*socket)->write(greeting, deadline);
  if (!sent) co_return give_up(ticket, sent.error().message);
  arrive(ticket, std::move(*socket));
}

void Tunnels::arrive(const Ticket& ticket, SocketRef socket) {
  const auto found = waiting_.find(ticket);
  if (found == waiting_.end()) return;
  Waiting& waiting = *found->second;
  waiting.ends.push_back(std::move(socket));
  if (waiting.ends.size() == 2) waiting.settled.set();
}

Task<void> Tunnels::run(Ticket ticket, NodeId node, bool relays,
                        std::function<void(std::string)> failed) {
  Waiting waiting;
  if (!scope_.stop_requested() && waiting_.emplace(ticket, &waiting).second) {
    co_await waiting.settled.wait_until(loop_, loop_.after(kTunnelOpensWithin));
    waiting_.erase(ticket);
  }
  if (waiting.ends.size() == 2) {
    Scope both;
    both.spawn(copy(waiting.ends[0], waiting.ends[1], relays));
    both.spawn(copy(waiting.ends[1], waiting.ends[0], relays));
    co_await both.join();
  } else if (failed && waiting.failure) {
    failed(*waiting.failure);
  }
  const std::lock_guard lock(mutex_);
  reserved_.erase(reserved_.find(node));
}

// It reads no more than the other socket takes, so TCP slows the sender down.
Task<void> Tunnels::copy(SocketRef from, SocketRef to, bool relays) {
  std::string buffer(kTunnelBufferBytes, '\0');
  for (;;) {
    const TimePoint deadline = loop_.after(kTunnelIdleMax);
    const auto size = co_await from->read_some(buffer, deadline);
    if (!size) break;
    const Status sent = co_await to->write(std::string_view(buffer).substr(0, *size), deadline);
    if (!sent) break;
    if (relays) relayed_bytes_ += *size;
  }
  from->close();
  to->close();
}

}  // namespace covey
