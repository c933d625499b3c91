// SelfHealing: removes a member that has been offline for the configured delay, so that the others
// restore its copies, and adds it again when it returns (docs/internals/adr/0040-self-healing.md).
// Both are ordinary layout changes. Loop thread only.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cluster/layout/layout_planner.h"
#include "cluster/layout/mover.h"

namespace covey {

// Each attempt asks all members for their sizes, and an obstacle may last for weeks.
inline constexpr Duration kSelfHealingRetry = std::chrono::minutes(1);

class SelfHealing {
 public:
  // All of it outlives this object.
  struct Uses {
    const Clock& clock;
    const LayoutRegister& layouts;
    LayoutCalls& calls;
    const GossipView& gossip;
    LayoutPlanner& planner;
    Mover& mover;
  };
  explicit SelfHealing(Uses uses) : uses_(uses) {}

  // Every node measures outages, so that the next leader does not start the delay again.
  // REQUIRES: there is a layout, as for all other functions.
  void measure_outages();
  // Starts a layout change if one is due. REQUIRES: this node leads.
  Task<void> act();

  struct Outage {
    std::string name;
    Duration remaining{0};  // of the delay
    std::string obstacle;   // why the node cannot be removed; empty: none is known
  };
  // Empty unless self-healing is active. Only the leader knows all obstacles.
  std::vector<Outage> outages() const;
  // Why an evicted node that is online has not rejoined yet; empty: not known.
  std::string obstacle_of(const NodeId& node) const;
  SelfHealingSetting setting() const { return uses_.mover.data().self_healing(); }

 private:
  bool is_countable() const;
  bool is_due(const NodeId& node) const;
  std::vector<NodeId> nodes_to_handle() const;
  Task<Status> evict(NodeId node);
  Task<Status> readmit(NodeId node);
  Task<Status> confirm_setting();

  Uses uses_;
  std::map<NodeId, Duration> offline_;  // silent members, and the time that counts toward the delay
  std::map<NodeId, std::string> obstacles_;
  TimePoint measured_at_, next_attempt_;
};

}  // namespace covey
