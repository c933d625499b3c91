// Recovery: the layout that the survivors of a cluster go on with when too many nodes are lost for
// good. It is made without a quorum, so it begins another cluster
// (docs/internals/adr/0010-recovery.md). Pure.
#pragma once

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

}  // namespace covey
