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
  std::vector<Duration> distances;
  distances.reserve(at.all.size());
  Duration limit = Duration::max();
  for (const NodeId& node : at.all) {
    distances.push_back(quorum_distance(topology, at, node));
    if (topology.has_distances_of(node)) limit = std::min(limit, distances.back() * 3 / 2);
  }
  std::vector<NodeId> order, last;
  for (size_t i = 0; i < at.all.size(); ++i)
    (distances[i] <= limit ? order : last).push_back(at.all[i]);
  order.insert(order.end(), last.begin(), last.end());
  return order;
}

}  // namespace covey
