#include "store/quorum/replicas.h"

#include <algorithm>
#include <tuple>

namespace covey {

namespace {

Replicas seen_from(const NodeId& self, uint32_t epoch, ReplicaSets sets) {
  Replicas replicas;
  replicas.epoch = epoch;
  replicas.sets = std::move(sets);
  replicas.all = replicas.sets.all();
  replicas.others = replicas.all;
  replicas.self_in = std::erase(replicas.others, self) > 0;
  replicas.self_keeps_blocks =
      replicas.self_in && (!replicas.sets.has_arbiter() || replicas.sets.keeps_blocks(self));
  return replicas;
}

}  // namespace

NodeMask Replicas::mask_of(const NodeId& node) const {
  const auto found = std::ranges::find(all, node);
  return found == all.end() ? NodeMask{0} : static_cast<NodeMask>(1U << (found - all.begin()));
}

NodeMask Replicas::mask_of(const std::vector<NodeId>& nodes) const {
  NodeMask mask = 0;
  for (const NodeId& node : nodes) mask |= mask_of(node);
  return mask;
}

Replicas replicas_of(const Topology& topology, PartitionId partition) {
  std::shared_ptr<const LayoutState> layout = topology.layout();
  return seen_from(topology.self(), layout->epoch, replica_sets(*layout, partition));
}

Replicas all_members(const Topology& topology) {
  std::shared_ptr<const LayoutState> layout = topology.layout();
  ReplicaSets sets;
  sets.current = members_of(layout->current);
  if (layout->next) sets.next = members_of(*layout->next);
  return seen_from(topology.self(), layout->epoch, std::move(sets));
}

std::vector<NodeId> members_of(const Layout& layout) {
  std::vector<NodeId> nodes;
  for (const Member& member : layout.members) nodes.push_back(member.id);
  return nodes;
}

std::vector<NodeId> nearest_first(const Topology& topology, std::vector<NodeId> nodes,
                                  const std::function<bool(const NodeId&)>& alive) {
  auto far = [&](const NodeId& node) {
    return std::tuple(node != topology.self(), !alive(node), !topology.same_zone(node),
                      topology.round_trip(node));
  };
  std::stable_sort(nodes.begin(), nodes.end(),
                   [&far](const NodeId& a, const NodeId& b) { return far(a) < far(b); });
  return nodes;
}

std::vector<NodeId> nearest_first(const Topology& topology, std::vector<NodeId> nodes) {
  return nearest_first(topology, std::move(nodes),
                       [&topology](const NodeId& node) { return topology.alive(node); });
}

std::vector<NodeId> block_sources(const Topology& topology, const Replicas& at) {
  std::vector<NodeId> nodes = nearest_first(topology, at.others);
  if (at.sets.has_arbiter())
    std::ranges::stable_partition(nodes, [&](const NodeId& node) {
      return at.sets.keeps_blocks(node) && topology.alive(node);
    });
  return nodes;
}

Distance distance_of(const Topology& topology) {
  constexpr Duration kUsualMax = std::chrono::milliseconds(150), kMax = std::chrono::seconds(2);
  Duration farthest{0};
  if (const auto layout = topology.layout())
    for (const Member& member : layout->current.members)
      farthest = std::max(farthest, topology.round_trip(member.id));
  farthest = std::min(farthest, kMax);
  return {farthest, std::max(farthest, kUsualMax) - kUsualMax};
}

Duration quorum_disk_wait(const Topology& topology, const Replicas& at) {
  auto wait_of = [&](const NodeId& node) { return topology.disk_wait(node).any; };
  if (std::ranges::all_of(at.all, [&](const NodeId& node) { return wait_of(node) == Duration(0); }))
    return Duration(0);
  std::vector<NodeId> nodes = at.all, quorum;
  std::ranges::stable_sort(nodes, {}, wait_of);
  for (const NodeId& node : nodes) {
    if (topology.alive(node)) quorum.push_back(node);
    if (at.sets.quorum(quorum)) return wait_of(node);
  }
  return Duration(0);
}

bool all_alive(const Topology& topology, const std::vector<NodeId>& nodes) {
  return std::ranges::all_of(nodes, [&](const NodeId& node) { return topology.alive(node); });
}

bool has_distant_member(const Topology& topology) {
  const auto layout = topology.layout();
  return layout && std::ranges::any_of(layout->current.members, [&](const Member& member) {
           return topology.is_distant(member.id);
         });
}

bool is_first_live_member(const Topology& topology) {
  const auto layout = topology.layout();
  for (const bool arbiter : {false, true})
    for (const Member& member : layout->current.members)
      if (member.arbiter == arbiter && topology.alive(member.id))
        return member.id == topology.self();
  return false;
}

}  // namespace covey
