// ChangeLeader: watches over a joint layout until one of the two stands alone.
//
// The new layout starts alone when every key is known to be chosen in it (change.h says how) and
// all nodes that are up have completed their part. Members that are away are waited for a while,
// then no longer: what is acknowledged is on a quorum without them. The leader keeps nothing that
// the next one could not ask for again, so who leads does not matter for safety.
//
// Loop thread only.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/async/scope.h"
#include "cluster/layout/change.h"
#include "cluster/layout/layout_changes.h"
#include "cluster/layout/layout_planner.h"

namespace covey {

// How long a member is waited for that is away while everything else of a change is done.
inline constexpr Duration kAwayGrace = std::chrono::seconds(60);
// A change is taken back when a node that was to come is away for so long, or when the new layout
// lacks a live quorum for so long (writes stand still then).
inline constexpr Duration kJoinerAwayMax = std::chrono::minutes(15);
// Less for a member that was to get a share of coded objects: they have no replica to spare.
inline constexpr Duration kNeededAwayMax = std::chrono::minutes(3);
inline constexpr Duration kNoQuorumMax = std::chrono::seconds(20);
inline constexpr Duration kReportEvery = std::chrono::milliseconds(500);
inline constexpr Duration kHeardWithin = std::chrono::seconds(5);
// Alive by gossip, but never a report: away all the same.
inline constexpr Duration kSilentAfter = std::chrono::minutes(3);

class ChangeLeader {
 public:
  // What it changes and whom it asks. All of it outlives the leader.
  struct Uses {
    const Clock& clock;
    Kv& kv;
    const LayoutRegister& layouts;
    LayoutCalls& calls;
    const GossipView& gossip;
    const Roster& roster;
    LayoutChanges& changes;
    LayoutPlanner& planner;
    const Scope& scope;  // whose end ends what it does
  };
  explicit ChangeLeader(Uses uses) : uses_(uses) {}

  // One look at the change, and what follows from it. REQUIRES: the layout is joint, and this node
  // leads.
  Task<void> look();
  // Takes the change under way back. Errors: kInvalid (there is none), kUnavailable.
  Task<Status> revert();

 private:
  bool over() const;
  Task<bool> old_members_empty();
  Task<void> collect_reports();
  std::set<NodeId> away_members();
  ChangeVerdict judge();
  bool may_complete(const ChangeVerdict& verdict) const;
  std::string why_take_back(const ChangeVerdict& verdict);
  Task<Status> end_joint(bool complete);

  struct Change {  // what is known of the one under way
    uint32_t epoch = 0;
    TimePoint began, next_report, next_sizes, no_quorum_since;
    bool asked_empty = false, empty = false;
    SizesByNode sizes;
    // The pace is measured from the first look with sizes.
    std::optional<TimePoint> measured_from;
    double work_done_then = 0;
    std::map<NodeId, NodeReport> reports;
    std::set<NodeId> unconfirmed;  // as in ChangeInput
    std::map<NodeId, TimePoint> heard, away_since;
    ChangeView view;
  };
  Uses uses_;
  Change change_;
};

}  // namespace covey
