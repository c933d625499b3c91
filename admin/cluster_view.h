// ClusterView: all nodes as this one sees them.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "admin/health.h"
#include "gossip/ring/topology.h"
#include "proto/peers.h"

namespace covey {

inline constexpr Duration kDistantAskedEvery = std::chrono::seconds(60);

// The question for a node's numbers after a new sample of its disks. Older releases answer at once.
inline constexpr const char* kSampleAsked = "sample";

class ClusterView {
 public:
  // Everything outlives it. `gossip`: the nodes that gossip knows.
  ClusterView(ClusterClock& clock, Peers& peers, const Topology& topology,
              std::function<std::vector<NodeView>()> gossip)
      : clock_(clock), peers_(peers), topology_(topology), gossip_(std::move(gossip)) {}

  std::vector<NodeView> gossip() const { return gossip_(); }
  // Gossip's view completed by what each reachable node says of itself.
  // `routine`: a distant node that was well a minute ago is not asked again.
  Task<std::vector<NodeView>> collect(bool routine = false);
  // The same after every member except `leaving` has sampled its disks, which may wake them.
  Task<std::vector<NodeView>> collect_sampled(NodeId leaving);
  // Sets the clock by those of the other members, as they just told.
  void compare_clocks(const std::vector<NodeView>& nodes);

 private:
  struct Told {
    api::NodeNumbers numbers;
    std::optional<ClockSample> clock;
    TimePoint at;
    uint64_t connection = 0;
  };
  Task<void> ask(NodeView& node, const char* question, TimePoint deadline);
  bool recall(NodeView& node) const;
  void take(const Told& told, NodeView& node) const;

  ClusterClock& clock_;
  Peers& peers_;
  const Topology& topology_;
  std::function<std::vector<NodeView>()> gossip_;
  std::map<NodeId, Told> told_;  // by distant nodes that were well
};

}  // namespace covey
