// What a change of the layout moves to and from each node, and how much space that takes. Pure.
#pragma once

#include <map>
#include <string>

#include "cluster/layout/partition_sizes.h"
#include "gossip/ring/layout.h"

namespace covey {

struct PlannedMoves {
  std::string name;
  uint32_t in = 0, out = 0;  // copies of partitions
  uint64_t in_bytes = 0, out_bytes = 0;
  // Of `in_bytes`: what its disks have already, or what replaces blocks of another erasure code.
  uint64_t held_bytes = 0;

  uint64_t missing_bytes() const { return in_bytes - std::min(in_bytes, held_bytes); }
};

// For each member of either layout. REQUIRES: the state is joint.
std::map<NodeId, PlannedMoves> planned_moves(const LayoutState& joint, const SizesByNode& sizes);

}  // namespace covey
