// What the distances between a partition's replicas mean for its requests
// (docs/internals/adr/0026-one-round-trip.md). These are hints: safety never depends on them.
#pragma once

#include <vector>

#include "store/quorum/replicas.h"

namespace covey {

// Whether some nodes are far apart, and all nodes know the shortcuts for that.
bool spans_sites(const Topology& topology);

inline bool is_far(const Topology& topology, const NodeId& node) {
  return topology.distance(topology.self(), node) > Duration(0);
}
// Whether this node has to cross a line to hear a quorum.
bool is_quorum_far(const Topology& topology, const Replicas& at);

// The replicas in the order in which they are asked to hold the partition. That is the ring's
// order, but a replica comes last if its quorum is much farther away than that of another one.
// A replica in the middle, such as a relay, comes before those at the ends. An arbiter stays last.
std::vector<NodeId> holder_order(const Topology& topology, const Replicas& at);

}  // namespace covey
