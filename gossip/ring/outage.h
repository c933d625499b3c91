// Outage: what cannot be read or written while only some nodes serve. `covey status`, `covey node
// check` and the console all take their verdicts from it. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "gossip/ring/layout.h"

namespace covey {

// The partitions of which a replica cannot vouch for its blocks (store/sync/block_checks.h).
struct BlockGaps {
  std::set<PartitionId> unchecked;  // not compared with the rows since the start
  std::set<PartitionId> lacking;    // known to lack a block
  std::string error;                // why the last try to fill one failed; empty: none did
  // Not a gap, but a partition of five replicas in which some objects may still be coded 2+1.
  std::set<PartitionId> narrow = {};
  bool has(PartitionId p) const { return unchecked.contains(p) || lacking.contains(p); }
};

// A node that answers and votes.
struct ServingNode {
  bool takes_uploads = true;
  BlockGaps gaps;
};
using ServingNodes = std::map<NodeId, ServingNode>;

// Each list is in order. A partition without a quorum stands in no other list.
struct Outage {
  std::vector<PartitionId> no_quorum;   // can be neither read nor written
  std::vector<PartitionId> no_uploads;  // no quorum takes a new block
  std::vector<PartitionId> no_blocks;   // no quorum has all its blocks: objects may be unreadable
  bool any() const { return !no_quorum.empty() || !no_uploads.empty() || !no_blocks.empty(); }
};

// Of all partitions.
Outage outage_of(const LayoutState& layout, const ServingNodes& serving);
// Of the partitions that `gone` keeps, if it went, too.
Outage outage_without(const LayoutState& layout, const ServingNodes& serving, const NodeId& gone);
// Whether no two failures could cause an outage.
bool tolerates_two_failures(const LayoutState& layout, const ServingNodes& serving);

}  // namespace covey
