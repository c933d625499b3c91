// SimDatagrams: gossip's UDP and TCP over the simulated network.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "base/async/net.h"
#include "gossip/swim/connections.h"
#include "tests/sim/sim_net.h"

namespace covey::sim {

// The machines' addresses: node n of a simulation is 10.0.0.n+1.
inline Address gossip_address(size_t number) {
  return {"10.0.0." + std::to_string(number + 1), 3901};
}
// The id of the `life`-th node on machine `number`. `rank` comes first: the lowest id leads.
inline NodeId node_id(uint8_t rank, size_t number, size_t life) {
  NodeId id;
  id.bytes[0] = rank;
  id.bytes[1] = static_cast<uint8_t>(number + 1);
  id.bytes[2] = static_cast<uint8_t>(life);
  return id;
}
inline size_t machine_of(const NodeId& id) { return id.bytes[1] - 1u; }

// The wires: who listens at the moment. One per simulation, beside the SimNetwork.
class SimDatagrams;
class SimWires {
 public:
  explicit SimWires(SimNetwork& net) : net_(net) {}
  // Whether a router keeps `from` from dialling `to`.
  std::function<bool(const NodeId& from, const NodeId& to)> is_hidden = [](auto&, auto&) {
    return false;
  };

 private:
  friend class SimDatagrams;
  static constexpr Duration kMappingLasts = std::chrono::seconds(20);
  SimNetwork& net_;
  std::map<Address, SimDatagrams*> open_;
};

class SimDatagrams final : public Datagrams, public GossipConnections {
 public:
  SimDatagrams(SimWires& wires, NodeId self)
      : wires_(wires), self_(self), address_(gossip_address(machine_of(self))) {
    wires_.open_[address_] = this;
  }
  ~SimDatagrams() override { down(); }
  void down() {
    down_ = true;
    auto it = wires_.open_.find(address_);
    if (it != wires_.open_.end() && it->second == this) wires_.open_.erase(it);
  }

  void send(const Address& to, std::string_view bytes) override {
    if (down_) return;
    auto peer = wires_.open_.find(to);
    if (peer == wires_.open_.end()) return;
    SimWires& wires = wires_;
    NodeId from = self_, there = peer->second->self_;
    const TimePoint now = wires.net_.loop().now();
    const std::map<NodeId, TimePoint>& mapped = peer->second->mapped_until_;
    mapped_until_[there] = now + SimWires::kMappingLasts;
    // Between two routers nothing passes: each chooses another port for each destination.
    const bool is_answer =
        mapped.contains(from) && now < mapped.at(from) && !wires.is_hidden(there, from);
    if (wires.is_hidden(from, there) && !is_answer) return;
    Address sender = address_;
    wires_.net_.deliver(from, there, [&wires, from, there, sender, to, text = std::string(bytes)] {
      // Sealed with real randomness: only the size is part of the history.
      wires.net_.arrived(from, there, 0, std::string_view());
      auto it = wires.open_.find(to);
      if (it != wires.open_.end() && it->second->receiver_) it->second->receiver_(sender, text);
    });
  }
  void on_receive(std::function<void(const Address&, std::string_view)> receiver) override {
    receiver_ = std::move(receiver);
  }

  // Both ways lead to the receiver of UDP.
  void on_receive(std::function<void(Address, std::string)>) override {}
  GossipPath path(const NodeId& node) const override {
    return {.tunnel = wires_.is_hidden(self_, node) && wires_.net_.linked(self_, node)};
  }
  void send(const NodeId& node, std::string datagram) override {
    if (down_ || !wires_.net_.linked(self_, node)) return;
    wires_.net_.deliver(self_, node, [&wires = wires_, from = self_, node, datagram] {
      wires.net_.arrived(from, node, 0, std::string_view());
      const auto it = wires.open_.find(gossip_address(machine_of(node)));
      if (it != wires.open_.end() && it->second->self_ == node && it->second->receiver_)
        it->second->receiver_({}, datagram);
    });
  }
  // A question over TCP passes the routers that a datagram passes.
  void ask(Address to, std::string datagram) override { send(to, datagram); }
  bool answer(const Address&, std::string_view) override { return false; }

 private:
  SimWires& wires_;
  NodeId self_;
  Address address_;
  bool down_ = false;
  std::map<NodeId, TimePoint> mapped_until_;  // in its router, if it has one
  std::function<void(const Address&, std::string_view)> receiver_;
};

}  // namespace covey::sim
