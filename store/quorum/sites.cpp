#include "store/quorum/sites.h"

#include <algorithm>

#include "proto/protocol.h"

namespace covey {
namespace {

// How long a write takes that this replica holds.
Duration quorum_distance(const Topology& topology, const Replicas& at, const NodeId& holder) {
  std::vector<std::pair<Duration, NodeId>> others;
  others.reserve(at.all.size());
  for (const NodeId& node : at.all) others.emplace_back(topology.distance(holder, node), node);
  std::ranges::sort(others);
  std::vector<NodeId> reached;
  for (const auto& [distance, node] : others) {
    reached.push_back(node);
    if (at.sets.quorum(reached)) return distance;
  }
  return Duration(0);
}

// How long a write takes that the farthest replica's site sends to this holder.
Duration farthest_distance(const Topology& topology, const Replicas& at, const NodeId& holder) {
  Duration farthest{0};
  for (const NodeId& node : at.all) farthest = std::max(farthest, topology.distance(holder, node));
  return farthest;
}

}  // namespace

bool spans_sites(const Topology& topology) {
  return topology.has_distances() && topology.layout()->level >= kOneRoundTripLevel;
}

bool is_quorum_far(const Topology& topology, const Replicas& at) {
  if (!spans_sites(topology)) return false;
  std::vector<NodeId> near = at.all;
  std::erase_if(
      near, [&](const NodeId& node) { return is_far(topology, node) || !topology.alive(node); });
  return !at.sets.quorum(near);
}

std::vector<NodeId> holder_order(const Topology& topology, const Replicas& at) {
  std::vector<NodeId> order = at.all;
  auto end = order.end();
  while (at.sets.has_arbiter() && !at.sets.keeps_blocks(*std::prev(end))) --end;
  for (const auto distance_of : {quorum_distance, farthest_distance}) {
    Duration limit = Duration::max();
    for (auto node = order.begin(); node != end; ++node)
      if (topology.has_distances_of(*node))
        limit = std::min(limit, distance_of(topology, at, *node) * 3 / 2);
    end = std::stable_partition(order.begin(), end, [&](const NodeId& node) {
      return distance_of(topology, at, node) <= limit;
    });
  }
  return order;
}

}  // namespace covey
