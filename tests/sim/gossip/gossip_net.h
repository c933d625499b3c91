// A network of Swim cores in simulated time: seeded delay, loss and partitions.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <random>

#include "gossip/swim/swim.h"

namespace covey {

class SeededRng : public Rng {
 public:
  explicit SeededRng(uint64_t seed) : engine_(seed) {}
  uint64_t next() override { return engine_(); }

 private:
  std::mt19937_64 engine_;
};

class GossipNet {
 public:
  explicit GossipNet(uint64_t seed) : rng_(seed) {}

  double loss = 0;
  bool between_sites = false;  // the delay is that of distance, not that of a poor local network
  std::function<bool(int from, int to)> cut = [](int, int) { return false; };

  // Hears of each change of what node `at` believes of a member, and of each datagram sent.
  std::function<void(int at, const MemberView& now)> on_change;
  std::function<void(int from, int to, const std::string& plain, bool lost)> on_datagram;
  // Who hears a call of node `from`: all who are on its network.
  std::function<bool(int from, int to)> in_earshot = [](int, int) { return true; };
  bool has_streams = false;  // calls and their gossip pass, whatever `cut` and `loss` do
  uint64_t calls = 0, stream_datagrams = 0;
  uint64_t ticks = 0;            // that had something to do, of all nodes
  uint64_t stray_datagrams = 0;  // to addresses that nobody has

  static NodeId id(int n) {
    NodeId id;
    id.bytes[0] = static_cast<uint8_t>(n + 1);
    return id;
  }
  static Address address(int n) { return {"10.0.0." + std::to_string(n + 1), 3901}; }

  // Whose address node `n` has: its own, or since start_as() another one's.
  int home(int n) const { return homes_.contains(n) ? homes_.at(n) : n; }
  // Starts node `n` under the name of node `name`, at the address of node `home`.
  void start_as(int n, int name, int home) {
    names_[n] = name, homes_[n] = home;
    start(n);
  }
  // Starts node `n`; everybody's seed is node 0 and node 1.
  void start(int n, uint64_t incarnation = 1, SwimConfig config = {}) {
    SwimOptions options;
    options.config = config;
    if (!between_sites) options.config.distant_probe_interval = Duration::zero();
    options.config.announces_distances = between_sites;
    options.self = id(n);
    options.incarnation = incarnation;
    options.meta.name = "n" + std::to_string(names_.contains(n) ? names_[n] : n);
    options.meta.zone = "z" + std::to_string(n % 3);
    options.meta.gossip.port = options.meta.rpc.port = 3901;
    for (int seed : {0, 1})
      if (seed != n) options.seeds.push_back(address(seed));
    nodes_[n].swim.reset();
    nodes_[n].rng = std::make_unique<SeededRng>(rng_.next());
    nodes_[n].swim = std::make_unique<Swim>(options, *nodes_[n].rng);
    nodes_[n].next_tick = now_ + Duration(rng_.below(100'000'000));
  }
  // Gives node `n`, which goes on running, the address of node `home`.
  void move(int n, int home) { homes_[n] = home; }
  void stop(int n) { nodes_.erase(n); }
  void leave(int n) { apply(n, nodes_.at(n).swim->leave(now_)); }
  // A datagram comes out of nowhere, as if `from` had sent it.
  void receive(int n, int from, std::string_view plain) {
    apply(n, nodes_.at(n).swim->receive(now_, id(from), address(home(from)), plain));
  }
  bool runs(int n) const { return nodes_.contains(n); }
  Swim& at(int n) { return *nodes_.at(n).swim; }
  TimePoint now() const { return now_; }

  void run(Duration d) {
    const TimePoint end = now_ + d;
    for (;;) {
      auto next_node = nodes_.end();
      for (auto it = nodes_.begin(); it != nodes_.end(); ++it)
        if (next_node == nodes_.end() || it->second.next_tick < next_node->second.next_tick)
          next_node = it;
      TimePoint at = next_node == nodes_.end() ? end + Duration(1) : next_node->second.next_tick;
      bool message_first = !wire_.empty() && wire_.begin()->first < at;
      if (message_first) at = wire_.begin()->first;
      if (at > end) break;
      now_ = at;
      if (message_first) {
        Flight flight = wire_.begin()->second;
        wire_.erase(wire_.begin());
        auto to = nodes_.find(flight.to);
        if (to != nodes_.end())
          apply(flight.to,
                to->second.swim->receive(now_, id(flight.from),
                                         flight.by_stream ? Address() : address(home(flight.from)),
                                         flight.plain));
      } else {
        next_node->second.next_tick = now_ + Swim::kTick;
        Swim& swim = *next_node->second.swim;
        if (now_ < swim.idle_until(now_)) continue;
        ++ticks;
        apply(next_node->first, swim.tick(now_));
      }
    }
    now_ = end;
  }

  MemberState state(int at, int of) {
    for (const MemberView& view : nodes_.at(at).swim->members())
      if (view.id == id(of)) return view.state;
    return MemberState::kLeft;
  }
  // Every running node sees exactly `count` alive members.
  bool converged(size_t count) {
    for (auto& [n, node] : nodes_) {
      size_t alive = 0;
      for (const MemberView& view : node.swim->members())
        alive += view.state == MemberState::kAlive;
      if (alive != count) return false;
    }
    return true;
  }
  // Every running node sees the `count` alive, each at the address that it has now.
  bool found(size_t count) {
    if (!converged(count)) return false;
    for (auto& [n, node] : nodes_)
      for (const MemberView& view : node.swim->members())
        for (const auto& [other, unused] : nodes_)
          if (other != n && view.id == id(other) && view.meta.gossip != address(home(other)))
            return false;
    return true;
  }
  // Tells node `n` that nodes 0 to `count` - 1 are the cluster.
  void join(int n, int count) {
    std::vector<NodeId> all;
    for (int other = 0; other < count; ++other) all.push_back(id(other));
    at(n).set_cluster(std::move(all));
  }
  uint64_t deaths = 0;  // transitions to dead, over all observers

 private:
  struct Node {
    std::unique_ptr<SeededRng> rng;
    std::unique_ptr<Swim> swim;
    TimePoint next_tick;
    struct Seen {
      MemberState state = MemberState::kAlive;
      uint64_t incarnation = 0;
    };
    std::map<NodeId, Seen> seen;
  };
  struct Flight {
    int from, to;
    std::string plain;
    bool by_stream = false;
  };

  void transmit(int n, int to, std::string plain) {
    if (plain.size() > kGossipDatagramBytesMax) std::abort();
    const bool lost = to < 0 || cut(n, to) || rng_.chance(loss);
    if (on_datagram && to >= 0) on_datagram(n, to, plain, lost);
    if (lost) return;
    Duration delay((between_sites ? 20'000'000 : 1'000'000) +
                   static_cast<int64_t>(rng_.below(30'000'000)));
    wire_.emplace(now_ + delay, Flight{n, to, std::move(plain)});
  }

  void apply(int n, SwimEffects effects) {
    for (auto& datagram : effects.send) {
      int to = -1;
      for (const auto& [other, node] : nodes_)
        if (datagram.by_stream ? datagram.node == id(other) : datagram.to == address(home(other)))
          to = other;
      if (!datagram.by_stream) {
        stray_datagrams += to < 0;
        transmit(n, to, std::move(datagram.plain));
      } else if (has_streams) {
        ++stream_datagrams;
        wire_.emplace(now_ + std::chrono::milliseconds(30),
                      Flight{n, to, std::move(datagram.plain), true});
      }
    }
    for (const SwimEffects::Fallback& fallback : effects.fallback)
      if (has_streams && runs(fallback.node.bytes[0] - 1))
        apply(n, at(n).fallback_acked(now_, fallback.sequence));
    if (effects.call) {
      ++calls;
      for (const auto& [other, node] : nodes_)
        if (other != n && in_earshot(n, other)) transmit(n, other, effects.call->plain);
    }
    if (!effects.changed) return;
    Node& node = nodes_.at(n);
    for (const MemberView& view : node.swim->members()) {
      Node::Seen& was = node.seen[view.id];
      if (view.state == MemberState::kDead && was.state != MemberState::kDead) ++deaths;
      const bool news = was.state != view.state || was.incarnation != view.incarnation;
      was = {view.state, view.incarnation};
      if (news && on_change) on_change(n, view);
    }
  }

  SeededRng rng_;
  TimePoint now_{1};
  std::map<int, Node> nodes_;
  std::map<int, int> names_, homes_;
  std::multimap<TimePoint, Flight> wire_;
};

}  // namespace covey
