// OtherClusters: nodes that gossip shows and that belong to another cluster. Two clusters never
// merge. But another one may be this one, recovered while this node was away
// (docs/internals/adr/0010-recovery.md). Loop thread only.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/async/scope.h"
#include "cluster/layout/gossip_view.h"
#include "cluster/layout/layout_register.h"
#include "cluster/layout/standing.h"

namespace covey {

// How often a node of another cluster is asked which one that is.
inline constexpr Duration kMeetEvery = std::chrono::seconds(2);

class OtherClusters {
 public:
  // `scope`: whose end ends what it does.
  OtherClusters(const Clock& clock, LayoutRegister& layouts, LayoutCalls& calls,
                const GossipView& gossip, Standing& standing, const Scope& scope)
      : clock_(clock),
        layouts_(layouts),
        calls_(calls),
        gossip_(gossip),
        standing_(standing),
        scope_(scope) {}

  // A node without a layout sees both of these. Logs it once for each node.
  void found_two(const MemberView& node, const ClusterId& other);
  // Finds out which cluster that node belongs to, and follows or refuses it. REQUIRES: there is a
  // layout.
  Task<void> meet(MemberView node);

  // Nodes that were given up and are back with what they had.
  struct Returned {
    std::string name;
    std::string way_back;  // for people: the command
  };
  std::vector<Returned> returned() const;

 private:
  void refuse(const MemberView& node);
  void retire_if_split_from(const LayoutState& theirs, const MemberView& node);
  void left_behind(const LayoutState& theirs, const MemberView& node);

  const Clock& clock_;
  LayoutRegister& layouts_;
  LayoutCalls& calls_;
  const GossipView& gossip_;
  Standing& standing_;
  const Scope& scope_;
  std::set<NodeId> known_;  // told in the log already
  TimePoint next_meeting_;
};

}  // namespace covey
