// Recovery: the layout that the survivors of a cluster go on with when too many nodes are lost for
// good. It is made without a quorum, so it begins another cluster
// (docs/internals/adr/0010-recovery.md). Pure.
#pragma once

#include <map>
#include <vector>

#include "gossip/ring/layout.h"

namespace covey {

// Epochs that a recovery skips. Messages of the former cluster carry epochs: whatever it goes on to
// do without the survivors, none of its epochs is one of the new cluster.
inline constexpr uint32_t kRecoveryEpochs = 1'000'000;

// What is left of each partition without `lost`.
struct Remains {
  uint32_t gone = 0;       // no copy is left
  uint32_t no_quorum = 0;  // some are, but no quorum: the newest writes may have been on the others
  uint32_t no_bodies = 0;  // of these, only the arbiter is left
};
Remains remains_without(const LayoutState& state, const std::vector<NodeId>& lost);

// Every partition is kept by those of its replicas that are left, under the tenures they had. One
// that has none begins again, empty. The cluster gets the id `fresh`. Errors: kInvalid (nobody is
// left, or the epochs are used up).
Result<LayoutState> recovered_layout(const LayoutState& state, const std::vector<NodeId>& lost,
                                     ClusterId fresh);

// ---- members that were restored from backups or snapshots (cluster/amnesia)

// Each member that has lost acknowledged writes, with the nodes that remember a later state of it.
using Rejections = std::map<NodeId, std::vector<NodeId>>;
struct RollbackSurvey {
  std::vector<NodeId> answering;
  Rejections rejections;
};

// Whether `left` has a majority of the members and of each partition's replicas.
bool can_replace_the_rest(const Layout& layout, const std::vector<NodeId>& left);

// Those of `nodes` of which none of the others remembers a later state. If there is no such node,
// the one with the lowest ID.
std::vector<NodeId> newest_of(std::vector<NodeId> nodes, const Rejections& rejections);

// As recovered_layout(), followed by a change from each partition's newest replicas to all of its
// replicas. The older ones begin a new tenure, so they drop their rows and keep their blocks. Any
// other change that was under way is abandoned.
Result<LayoutState> restored_layout(const LayoutState& state, const std::vector<NodeId>& lost,
                                    ClusterId fresh, const Rejections& rejections);
// Whether this is such a change. It cannot be reverted: no replica takes over the blocks of
// another.
bool is_restoring(const LayoutState& state);

}  // namespace covey
