// Recovery: going on without members that are lost for good, when they take the quorum of some
// partitions with them, or with the newest of members that were restored from backups
// (docs/internals/adr/0010-recovery.md). Loop thread only.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/async/runtime.h"
#include "cluster/layout/layout_changes.h"
#include "gossip/ring/recovery.h"

namespace covey {

struct RecoveryPlan {
  struct Node {
    NodeId id;
    std::string name;
    bool lost = false;               // named as such
    bool answers = false;            // this node
    std::optional<Duration> silent;  // since gossip heard of it last; nullopt: not since the start
    bool rolled_back = false;        // it is not lost, but has lost acknowledged writes
    bool newest = false;             // no remaining member remembers a later state of it
  };
  std::vector<Node> nodes;            // the members
  std::vector<std::string> problems;  // why it cannot be done now, for people
  uint32_t partitions = 0;
  Remains remains;
  Rejections rejections;  // of the members that are not lost
};

class Recovery {
 public:
  // Both may be empty.
  struct Doubts {
    // Why this node's metadata is damaged, for people; empty: it is not.
    std::function<std::string()> damage;
    std::function<Task<RollbackSurvey>()> survey;
  };
  Recovery(Runtime runtime, LayoutRegister& layouts, LayoutCalls& calls, const GossipView& gossip,
           const Roster& roster, const Standing& standing, LayoutChanges& changes, Doubts doubts)
      : runtime_(runtime),
        layouts_(layouts),
        calls_(calls),
        gossip_(gossip),
        roster_(roster),
        standing_(standing),
        changes_(changes),
        doubts_(std::move(doubts)) {}

  // What is left without these members, by name or id. Errors: kNotFound, kInvalid (no member),
  // kUnavailable.
  Task<Result<RecoveryPlan>> plan(std::vector<std::string> lost);
  // What is left of each partition without the members that do not answer now. Asks all of them.
  Task<Remains> remains();
  // Goes on without them as another cluster: whatever only they had is lost, as is whatever
  // members that were rolled back had before that. Completes when all
  // others have agreed. Errors: as plan; kConflict (RecoveryPlan::problems).
  Task<Status> recover(std::vector<std::string> lost);
  // Whether this node goes on with a recovery that another one proposes. One of those asked may see
  // what the others do not. Errors: why it does not, for people.
  Status agree(const LayoutState& value) const;

 private:
  std::vector<std::string> problems(const RecoveryPlan& plan, const LayoutState& state) const;

  Runtime runtime_;
  LayoutRegister& layouts_;
  LayoutCalls& calls_;
  const GossipView& gossip_;
  const Roster& roster_;
  const Standing& standing_;
  LayoutChanges& changes_;
  Doubts doubts_;
};

}  // namespace covey
