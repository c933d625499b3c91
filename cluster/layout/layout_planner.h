// LayoutPlanner: begins changes of the layout, by itself or for an operator, and says before what a
// change would move and cost. Loop thread only.
#pragma once

#include <string>
#include <vector>

#include "cluster/layout/change.h"
#include "cluster/layout/layout_changes.h"
#include "cluster/layout/layout_draft.h"
#include "cluster/layout/planned_moves.h"

namespace covey {

// Candidates that come within this time of each other join in one step.
inline constexpr Duration kCandidatesSettle = std::chrono::milliseconds(1500);
inline constexpr Duration kGrowthRetry = std::chrono::seconds(5);

inline constexpr const char* kRestoringGoesFirst =
    "restoring the copies of a lost node takes priority";

struct LayoutPlan {
  std::vector<std::string> what;      // one line per member that comes, goes or changes
  std::vector<std::string> problems;  // why it cannot start now
  std::vector<std::string> dangers;   // what it costs: an operator must agree to it
  LayoutState joint;
  std::vector<PlannedMoves> nodes;
  uint32_t moves = 0;
  uint64_t bytes = 0;
};

class LayoutPlanner {
 public:
  LayoutPlanner(LayoutDrafts::Settings settings, const Clock& clock, const LayoutRegister& layouts,
                LayoutCalls& calls, const GossipView& gossip, const Roster& roster,
                const Standing& standing, LayoutChanges& changes)
      : auto_layout_(settings.auto_layout),
        clock_(clock),
        layouts_(layouts),
        calls_(calls),
        gossip_(gossip),
        roster_(roster),
        changes_(changes),
        drafts_(std::move(settings), clock, layouts, gossip, roster, standing) {}

  // What would move. Without a wish: what has come about (candidates, other zones or capacities).
  // Errors: as LayoutDrafts::draft.
  Task<Result<LayoutPlan>> plan(LayoutEdit wish);
  // A wish that only removes or replaces lost nodes reverts an optional change that is under way.
  // Starts it; completes when the joint layout was chosen. Errors: as plan; kUnavailable (too few
  // nodes are up to move the data, or they have no room for it); kDenied (dangers that were not
  // accepted).
  Task<Status> apply(LayoutEdit wish);
  // Begins what has come about once nothing more has for a moment. Without `auto_layout` it only
  // drops surplus replicas. REQUIRES: there is a layout.
  Task<void> begin_when_settled();
  // As LayoutDrafts::is_optional.
  bool is_optional(const LayoutState& joint) const { return drafts_.is_optional(joint); }
  // Whether a new node would now begin to replace a lost member, if no change were under way.
  bool has_heir() const;
  // A change was taken back: these nodes are not to join for a while.
  void pause(const std::vector<NodeId>& joiners);
  // Why candidates wait, for people.
  void wait_because(std::string why) { waits_ = std::move(why); }
  std::vector<Candidate> candidates() const;

 private:
  std::vector<std::string> problems(const LayoutState& joint) const;
  std::string lack_of_space(const NodeId& id, const PlannedMoves& node) const;
  void look_for_room(LayoutPlan& plan, const NodeId& id, const PlannedMoves& node) const;
  Status check_space(const LayoutState& joint, const SizesByNode& sizes);
  Result<LayoutPlan> plan_with(const LayoutEdit& wish, const SizesByNode& sizes, bool busy) const;
  Task<Status> reach_joiners(LayoutDraft draft);
  Task<SizesByNode> ask_sizes(LayoutDraft draft);
  Task<Status> begin_unasked(LayoutDraft draft);
  Task<Status> begin(LayoutState joint, std::vector<std::string> what);

  bool auto_layout_;
  const Clock& clock_;
  const LayoutRegister& layouts_;
  LayoutCalls& calls_;
  const GossipView& gossip_;
  const Roster& roster_;
  LayoutChanges& changes_;
  LayoutDrafts drafts_;
  std::string waits_;
  LayoutDraft settling_;
  uint32_t settling_epoch_ = 0;
  TimePoint settled_at_, next_try_;
};

}  // namespace covey
