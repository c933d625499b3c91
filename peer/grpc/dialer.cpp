#include "peer/grpc/dialer.h"

#include <algorithm>

namespace covey {
namespace {

// By PeerRoute::Kind. Another address has to be clearly nearer, and a tunnel is the last resort.
constexpr std::chrono::milliseconds kRouteStartsAfter[] = {
    std::chrono::milliseconds(0), std::chrono::milliseconds(10), std::chrono::milliseconds(300),
    std::chrono::milliseconds(700)};

}  // namespace

Dialer::Dialer(Context context, NodeId peer, Events events)
    : context_(std::move(context)), peer_(peer), events_(std::move(events)) {
  closed_.set();
}

void Dialer::want() {
  wanted_ = context_.clock.now();
  if (timer_ == 0 && !connection_.stream) begin_anew();
}

void Dialer::begin_anew() {
  if (connection_.stream || stopped_) return;
  began_ = wanted_ = context_.clock.now();
  std::erase_if(attempts_, [](const auto& one) { return !one.second.connection.stream; });
  dial();
}

void Dialer::dial() {
  if (timer_ != 0) context_.clock.cancel(std::exchange(timer_, 0));
  const TimePoint now = context_.clock.now();
  if (now - wanted_ > kLinkWanted) return;
  TimePoint next = now + kReconnect.max;
  for (const PeerRoute& route : context_.routes.list(peer_)) {
    if (route.kind > worst_) continue;
    const auto [at, is_new] = attempts_.try_emplace(route);
    Attempt& attempt = at->second;
    if (is_new) {
      const auto kind =
          route.is_tunnel() && route.kind <= expected_ ? PeerRoute::Kind::kOther : route.kind;
      attempt.due = began_ + kRouteStartsAfter[static_cast<size_t>(kind)];
    }
    if (attempt.connection.stream) continue;
    if (attempt.due <= now)
      open(route, attempt);
    else
      next = std::min(next, attempt.due);
  }
  timer_ = context_.clock.schedule(next, [this] {
    timer_ = 0;
    dial();
  });
}

// Each attempt has channels of its own, so gRPC's pauses between its tries play no part.
void Dialer::open(const PeerRoute& route, Attempt& attempt) {
  auto opened = context_.routes.open(peer_, route, *context_.tls, context_.protocol);
  if (!opened) return;  // no file is left: the next turn tries again
  const uint64_t number = ++streams_made_;
  StreamEvents events;
  events.up = [this, route, number] { on_up(route, number); };
  events.frame = [this, number](std::vector<wire::Entry> entries) {
    if (number == connection_.number) events_.frame(std::move(entries));
  };
  events.down = [this, route, number](std::string why, uint64_t sent_through) {
    on_down(route, number, std::move(why), sent_through);
    if (--streams_open_ == 0) closed_.set();
  };
  ++streams_open_;
  closed_.reset();
  auto stream = opened->channels->open_stream(std::move(events));
  attempt.connection = {std::move(*opened), std::move(stream), number};
}

void Dialer::on_up(const PeerRoute& route, uint64_t number) {
  const auto won = attempts_.find(route);
  if (won == attempts_.end() || won->second.connection.number != number) return;
  connection_ = std::exchange(won->second.connection, {});
  end_attempts();
  path_.up = true, path_.route = route, path_.failure.clear();
  expected_ = route.kind;
  events_.up();
}

void Dialer::on_down(const PeerRoute& route, uint64_t number, std::string why,
                     uint64_t sent_through) {
  if (number == connection_.number) {
    connection_ = {};
    path_.up = false, path_.failure = why;
    // After a pause, since a peer may end each stream at once.
    began_ = context_.clock.after(kReconnect.min);
    dial();
    return events_.down(std::move(why), sent_through);
  }
  const auto failed = attempts_.find(route);
  if (failed == attempts_.end() || failed->second.connection.number != number) return;
  Attempt& attempt = failed->second;
  attempt.connection = {};
  const Backoff& backoff = route.is_tunnel() ? kReopenTunnel : kReconnect;
  attempt.due = context_.clock.after(backoff.pause(attempt.failures++));
  dial();
  if (route.kind != PeerRoute::Kind::kUsual) return;
  path_.failure = route.address.str() + ": " + why;
  events_.failed();
}

void Dialer::drop(std::string why) {
  if (!connection_.stream) return;
  connection_.stream->close();
  on_down(*path_.route, connection_.number, std::move(why), ~0ull);
}

void Dialer::end_attempts() {
  if (timer_ != 0) context_.clock.cancel(std::exchange(timer_, 0));
  for (const auto& [route, attempt] : std::exchange(attempts_, {}))
    if (attempt.connection.stream) attempt.connection.stream->close();
}

void Dialer::stop() {
  stopped_ = true;
  end_attempts();
  if (connection_.stream) connection_.stream->close();
  connection_ = {};
  path_.up = false;
}

}  // namespace covey
