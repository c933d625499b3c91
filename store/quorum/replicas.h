// Replicas: the nodes that keep some data under one epoch of the layout, seen from this node. Every
// request to them carries that epoch, or is repeated when the epoch has changed.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "gossip/ring/topology.h"

namespace covey {

using NodeMask = uint16_t;  // bit i stands for Replicas::all[i]

struct Replicas {
  uint32_t epoch = 0;
  ReplicaSets sets;                // sets.quorum() says whether enough have answered
  std::vector<NodeId> all;         // of both sets while the layout is joint, each once
  std::vector<NodeId> others;      // `all` without this node
  bool self_in = false;            // this node is one of them
  bool self_keeps_blocks = false;  // and no arbiter

  // Whether this node is the only replica.
  bool alone() const { return self_in && others.empty(); }
  bool has(const NodeId& node) const { return has_node(all, node); }
  // Nodes that are no replicas are left out.
  NodeMask mask_of(const NodeId& node) const;
  NodeMask mask_of(const std::vector<NodeId>& nodes) const;
  // Whether `nodes` include all the read lease holders in `named`.
  bool covers(NodeMask named, const std::vector<NodeId>& nodes) const {
    return named == 0 || (named & ~mask_of(nodes)) == 0;
  }
};

// The replicas of the partition. If the layout has no such partition there are none, so that no
// quorum ever answers.
Replicas replicas_of(const Topology& topology, PartitionId partition);
// The replicas of data that every member of the cluster keeps.
Replicas all_members(const Topology& topology);
// The members of one layout alone, for a decision about the layout itself.
std::vector<NodeId> members_of(const Layout& layout);
// Whether this node does the work that one member does for all. For a moment two may think so.
// Arbiters are small, and come last.
bool is_first_live_member(const Topology& topology);

// What time limits have to allow for the farthest member.
struct Distance {
  Duration round_trip{0};
  Duration beyond_usual{0};  // the part of it that the fixed limits have no room for
};
Distance distance_of(const Topology& topology);
// How long the slowest disk of the quickest live quorum takes. Zero: no quorum needs a slow disk.
Duration quorum_disk_wait(const Topology& topology, const Replicas& at);
// Whether some member is at a distant site.
bool has_distant_member(const Topology& topology);

// The other replicas in the order in which they are asked for a block: as nearest_first(), but an
// arbiter, which seldom has it, comes after the data nodes that are alive.
std::vector<NodeId> block_sources(const Topology& topology, const Replicas& at);

// Sorts nodes by how early they should be asked: this node first, then nodes that are alive, in the
// same zone, and quick to answer. `alive` may know more than gossip.
std::vector<NodeId> nearest_first(const Topology& topology, std::vector<NodeId> nodes,
                                  const std::function<bool(const NodeId&)>& alive);
std::vector<NodeId> nearest_first(const Topology& topology, std::vector<NodeId> nodes);

bool all_alive(const Topology& topology, const std::vector<NodeId>& nodes);

}  // namespace covey
