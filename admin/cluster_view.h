// ClusterView: all nodes as this one sees them.
#pragma once

#include <functional>
#include <vector>

#include "admin/health.h"
#include "gossip/ring/topology.h"
#include "proto/peers.h"

namespace covey {

class ClusterView {
 public:
  // Everything outlives it. `gossip`: the nodes that gossip knows.
  ClusterView(ClusterClock& clock, Peers& peers, const Topology& topology,
              std::function<std::vector<NodeView>()> gossip)
      : clock_(clock), peers_(peers), topology_(topology), gossip_(std::move(gossip)) {}

  std::vector<NodeView> gossip() const { return gossip_(); }
  // Gossip's view completed by what each reachable node says of itself.
  Task<std::vector<NodeView>> collect();
  // Sets the clock by those of the other members, as they just told.
  void compare_clocks(const std::vector<NodeView>& nodes);

 private:
  Task<void> ask(NodeView& node, TimePoint deadline);

  ClusterClock& clock_;
  Peers& peers_;
  const Topology& topology_;
  std::function<std::vector<NodeView>()> gossip_;
};

}  // namespace covey
