// SimNetwork: proto/peers.h between simulated nodes, with messages that are lost, late, doubled and
// overtaken, links that break (one way, too), and nodes that go down.
//
// A node that goes down is cut off at once; what ran on it keeps running against a dead network
// until it gives up, as coroutines are never destroyed from outside. Keep the SimPeers of a dead
// incarnation until the end of the run.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "gossip/ring/topology.h"
#include "proto/peers.h"
#include "tests/sim/sim_loop.h"
#include "tests/sim/sim_rng.h"

namespace covey {

struct SimNetworkFaults {
  double loss = 0;       // of each message
  double duplicate = 0;  // likewise
  Duration delay_min = std::chrono::microseconds(100);
  Duration delay_max = std::chrono::milliseconds(2);
  double straggle = 0;  // messages that take up to straggle_max instead
  Duration straggle_max = std::chrono::milliseconds(900);
  // Of each node. What it sends waits in its router's queue. 0: no limit.
  uint64_t uplink_bytes_per_second = 0;
};

class SimPeers;

class SimNetwork {
 public:
  SimNetwork(SimLoop& loop, SimRng rng) : loop_(loop), rng_(rng) {}

  SimNetworkFaults faults;
  // What the line between two nodes adds to each message. Empty: nothing.
  std::function<Duration(const NodeId& from, const NodeId& to)> one_way;
  // The nodes through which two nodes behind NAT may reach each other. nullopt: they need none.
  std::function<std::optional<std::vector<NodeId>>(const NodeId& a, const NodeId& b)> relays;
  // A scenario decides over single messages: how long each copy takes (none: it is lost); nullopt
  // leaves it to the faults. A reply is asked about from its sender to its receiver.
  using Script = std::function<std::optional<std::vector<Duration>>(
      const NodeId& from, const NodeId& to, bool reply, const std::string& head)>;
  Script script;

  // What `from` sends no longer reaches `to`.
  void cut(const NodeId& from, const NodeId& to) {
    if (cut_.insert({from, to}).second) worsened_ = loop_.now();
  }
  void cut_both(const NodeId& a, const NodeId& b) { cut(a, b), cut(b, a); }
  void heal() { cut_.clear(), clogged_.clear(), other_release_.clear(), ++improvements_; }
  // Whether the two can talk to each other.
  bool linked(const NodeId& a, const NodeId& b) const {
    return up(a) && up(b) && !cut_.contains({a, b}) && !cut_.contains({b, a}) && has_route(a, b);
  }
  // Whether the two could connect if their own line were whole.
  bool has_route(const NodeId& a, const NodeId& b) const {
    const auto between = relays ? relays(a, b) : std::nullopt;
    const auto joins = [&](const NodeId& relay) { return linked(a, relay) && linked(relay, b); };
    return same_release(a, b) && (!between || std::ranges::any_of(*between, joins));
  }
  // `node` runs a release of another protocol: its peers' calls are refused, and they refuse its
  // (proto/protocol.h), while datagrams pass.
  void run_other_release(const NodeId& node) {
    if (other_release_.insert(node).second) worsened_ = loop_.now();
  }
  bool same_release(const NodeId& a, const NodeId& b) const {
    return other_release_.contains(a) == other_release_.contains(b);
  }
  // Rises whenever somebody may be reached again who could not be.
  uint64_t improvements() const { return improvements_; }
  // When somebody could last no longer be reached who could be before.
  TimePoint worsened() const { return worsened_; }
  // What `from` sends to `to` from now on arrives after `until`, in any order.
  void clog(const NodeId& from, const NodeId& to, TimePoint until) { clogged_[{from, to}] = until; }
  // A faster one than faults.uplink_bytes_per_second.
  void set_uplink(const NodeId& node, uint64_t bytes_per_second) {
    uplinks_[node].bytes_per_second = bytes_per_second;
  }
  uint64_t sent_bytes(const NodeId& node) const {
    return uplinks_.contains(node) ? uplinks_.at(node).sent_bytes : 0;
  }
  // How long a message that the node sends now waits for its uplink.
  Duration queue_of(const NodeId& node) {
    return std::max(uplinks_[node].free_at - loop_.now(), Duration(0));
  }
  // Hears of each message as it arrives (PeerService 0: a datagram).
  void on_arrival(std::function<void(const NodeId& from, const NodeId& to, uint8_t service,
                                     std::string_view head)>
                      observer) {
    observer_ = std::move(observer);
  }
  void arrived(const NodeId& from, const NodeId& to, uint8_t service, std::string_view head) {
    if (observer_) observer_(from, to, service, head);
  }
  // Hears of each message or answer with a body as it arrives.
  std::function<void(const NodeId& from, const NodeId& to, const PeerMessage&)> on_body;
  // Hears of each request whose bodies would travel without TLS.
  std::function<void()> on_sealed;
  bool up(const NodeId& node) const { return nodes_.contains(node); }
  SimLoop& loop() { return loop_; }
  // nullptr while it is down.
  SimPeers* find(const NodeId& node) const {
    auto it = nodes_.find(node);
    return it == nodes_.end() ? nullptr : it->second;
  }

  // The same for one message, that a script may decide over.
  void deliver(const NodeId& from, const NodeId& to, bool reply, const std::string& head,
               size_t body_bytes, std::function<void()> arrive) {
    std::optional<std::vector<Duration>> copies;
    if (script) copies = script(from, to, reply, head);
    if (!copies) return deliver(from, to, std::move(arrive), head.size() + body_bytes);
    for (Duration delay : *copies) loop_.schedule(loop_.after(delay), arrive);
  }

  // Runs `arrive` zero, one or two times, later.
  void deliver(const NodeId& from, const NodeId& to, std::function<void()> arrive,
               size_t bytes = 0) {
    if (relays && relays(from, to) && !has_route(from, to)) return;
    const Duration in_uplink = pass_uplink(from, bytes);
    int copies = 1 + (rng_.chance(faults.duplicate) ? 1 : 0);
    for (int i = 0; i < copies; ++i) {
      if (cut_.contains({from, to}) || rng_.chance(faults.loss)) continue;
      Duration max = rng_.chance(faults.straggle) ? faults.straggle_max : faults.delay_max;
      auto spread = static_cast<uint64_t>((max - faults.delay_min).count()) + 1;
      Duration delay = faults.delay_min + Duration(static_cast<int64_t>(rng_.below(spread)));
      if (one_way) delay += one_way(from, to);
      TimePoint at = loop_.after(in_uplink + delay);
      if (auto clog = clogged_.find({from, to});
          clog != clogged_.end() && clog->second > loop_.now())
        at = clog->second + delay;
      loop_.schedule(at, arrive);
    }
  }

 private:
  friend class SimPeers;
  struct Uplink {
    uint64_t bytes_per_second = 0, sent_bytes = 0;
    TimePoint free_at;
  };
  Duration pass_uplink(const NodeId& from, size_t bytes) {
    constexpr size_t kHeaderBytes = 150;  // of gRPC, TLS, TCP and IP
    Uplink& uplink = uplinks_[from];
    uplink.sent_bytes += bytes + kHeaderBytes;
    const uint64_t rate = std::max(uplink.bytes_per_second, faults.uplink_bytes_per_second);
    if (rate == 0) return Duration(0);
    uplink.free_at = loop_.after(queue_of(from)) +
                     Duration(static_cast<int64_t>((bytes + kHeaderBytes) * 1'000'000'000 / rate));
    return queue_of(from);
  }

  SimLoop& loop_;
  SimRng rng_;
  uint64_t improvements_ = 0;
  TimePoint worsened_;
  std::set<std::pair<NodeId, NodeId>> cut_;
  std::set<NodeId> other_release_;
  std::map<std::pair<NodeId, NodeId>, TimePoint> clogged_;
  std::function<void(const NodeId&, const NodeId&, uint8_t, std::string_view)> observer_;
  std::map<NodeId, SimPeers*> nodes_;
  std::map<NodeId, Uplink> uplinks_;
};

class SimPeers final : public Peers {
 public:
  // Joins the network in place of an earlier incarnation.
  SimPeers(SimNetwork& net, NodeId self) : SimPeers(net, self, net.loop()) { up(); }
  // By the node's own clock; joins with up().
  SimPeers(SimNetwork& net, NodeId self, Clock& clock) : net_(net), clock_(clock), self_(self) {}
  void up() {
    if (!dead_) net_.nodes_[self_] = this, number_ = ++net_.improvements_;
  }
  // REQUIRES: idle().
  ~SimPeers() override { down(); }

  // Power off: nothing is sent or answered any more.
  void down() {
    dead_ = true;
    auto it = net_.nodes_.find(self_);
    if (it == net_.nodes_.end() || it->second != this) return;
    net_.nodes_.erase(it);
    net_.worsened_ = net_.loop().now();
  }
  Task<void> idle() { return scope_.join(); }
  size_t serving() const { return scope_.running(); }

  NodeId self() const override { return self_; }
  void serve(PeerService service, PeerHandler& handler) override { handlers_[service] = &handler; }

  Task<Result<PeerMessage>> call(NodeId to, PeerService service, PeerMessage request,
                                 TimePoint deadline) override {
    if (dead_ || !net_.up(to) || !net_.has_route(self_, to)) {
      co_await net_.loop().sleep(net_.faults.delay_min);
      co_return fail(ErrorCode::kUnavailable, "the peer is not connected");
    }
    if (to == self_) co_return co_await handlers_.at(service)->serve(self_, std::move(request));
    if (request.sealed && net_.on_sealed) net_.on_sealed();
    auto call = std::make_shared<Call>();
    SimNetwork& net = net_;
    NodeId from = self_;
    SimPeers* caller = this;
    net_.deliver(from, to, false, request.head, request.body.size(),
                 [&net, from, to, service, request, call, caller] {
                   net.arrived(from, to, static_cast<uint8_t>(service), request.head);
                   if (net.on_body && request.body.size() > 0) net.on_body(from, to, request);
                   SimPeers* peer = net.find(to);
                   if (peer) peer->scope_.spawn(peer->answer(from, service, request, call, caller));
                 });
    co_await call->done.wait_until(clock_, deadline);
    if (!call->reply) co_return fail(ErrorCode::kTimeout, "the peer did not answer in time");
    co_return std::move(*call->reply);
  }

  uint64_t connection(NodeId to) const override {
    const SimPeers* peer = dead_ || !net_.has_route(self_, to) ? nullptr : net_.find(to);
    return peer ? peer->number_ : 0;
  }

  void tell(NodeId to, PeerService service, std::string head) override {
    if (dead_ || !net_.same_release(self_, to)) return;
    SimNetwork& net = net_;
    NodeId from = self_;
    net_.deliver(from, to, false, head, 0, [&net, from, to, service, head] {
      net.arrived(from, to, static_cast<uint8_t>(service), head);
      SimPeers* peer = net.find(to);
      PeerMessage message;
      message.head = head;
      if (peer)
        peer->scope_.spawn(peer->answer(from, service, std::move(message), nullptr, nullptr));
    });
  }

 private:
  friend class SimNetwork;
  struct Call {
    Event done;
    std::optional<Result<PeerMessage>> reply;
  };

  Task<void> answer(NodeId from, PeerService service, PeerMessage request,
                    std::shared_ptr<Call> call, SimPeers* caller) {
    auto handler = handlers_.find(service);
    if (handler == handlers_.end()) co_return;
    auto reply = co_await handler->second->serve(from, std::move(request));
    if (dead_ || !call) co_return;
    std::string head = reply ? reply->head : std::string();
    net_.deliver(self_, from, true, head, reply ? reply->body.size() : 0,
                 [self = self_, from, call, reply, caller] {
                   SimNetwork& net = caller->net_;
                   if (net.on_body && reply && reply->body.size() > 0)
                     net.on_body(self, from, *reply);
                   if (caller->dead_ || call->reply) return;
                   call->reply.emplace(reply);
                   call->done.set();
                 });
  }

  SimNetwork& net_;
  Clock& clock_;
  NodeId self_;
  bool dead_ = false;
  uint64_t number_ = 0;  // of this process
  std::map<PeerService, PeerHandler*> handlers_;
  Scope scope_;
};

// A node's view of the cluster: the layout it was given, and hints that a test sets.
class SimTopology final : public Topology {
 public:
  SimTopology(NodeId self, std::shared_ptr<const LayoutState> layout)
      : self_(self), layout_(std::move(layout)) {}
  NodeId self() const override { return self_; }
  std::shared_ptr<const LayoutState> layout() const override { return layout_; }
  bool alive(const NodeId& node) const override { return node == self_ || !dead.contains(node); }
  Duration round_trip(const NodeId& node) const override {
    return node == self_ ? Duration(0) : delay;
  }
  bool same_zone(const NodeId&) const override { return true; }
  bool is_distant(const NodeId& node) const override { return distant && node != self_; }
  Duration distance(const NodeId& a, const NodeId& b) const override {
    if (!has_distances() || sites.at(a) == sites.at(b)) return Duration(0);
    return relay && a != relay && b != relay ? 2 * delay : delay;
  }
  bool has_distances() const override { return !sites.empty(); }
  void adopt(std::shared_ptr<const LayoutState> layout) { layout_ = std::move(layout); }

  std::set<NodeId> dead;                          // what gossip believes
  Duration delay = std::chrono::milliseconds(1);  // of a round trip
  std::map<NodeId, size_t> sites;                 // of all nodes; empty: they are in one room
  std::optional<NodeId> relay;                    // between all other sites
  bool distant = false;

 private:
  NodeId self_;
  std::shared_ptr<const LayoutState> layout_;
};

}  // namespace covey
