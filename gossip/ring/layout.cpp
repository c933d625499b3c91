#include "gossip/ring/layout.h"

#include <algorithm>
#include <cstring>

namespace covey {

bool has_node(const std::vector<NodeId>& nodes, const NodeId& node) {
  // Each quorum is counted with this. GCC inlines this memcmp, but not the one in operator==.
  for (const NodeId& one : nodes)
    if (std::memcmp(one.bytes.data(), node.bytes.data(), NodeId::kSize) == 0) return true;
  return false;
}

bool is_majority(const std::vector<NodeId>& set, const std::vector<NodeId>& yes) {
  auto count = std::count_if(set.begin(), set.end(),
                             [&](const NodeId& node) { return has_node(yes, node); });
  return static_cast<size_t>(count) * 2 > set.size();
}

std::vector<NodeId> Layout::replicas(PartitionId partition) const {
  std::vector<NodeId> nodes;
  if (partition >= assignment.size()) return nodes;
  nodes.reserve(assignment[partition].size());
  for (uint16_t index : assignment[partition]) nodes.push_back(members[index].id);
  return nodes;
}

const Member* Layout::find(const NodeId& id) const {
  auto at =
      std::lower_bound(members.begin(), members.end(), id,
                       [](const Member& member, const NodeId& node) { return member.id < node; });
  return at != members.end() && at->id == id ? &*at : nullptr;
}

const Member* Layout::arbiter(PartitionId partition) const {
  if (partition >= assignment.size() || assignment[partition].size() < kCopiesDefault)
    return nullptr;
  const Member* found = nullptr;
  for (const uint16_t index : assignment[partition]) {
    if (!members[index].arbiter) continue;
    if (found != nullptr) return nullptr;
    found = &members[index];
  }
  return found;
}

std::optional<uint32_t> Layout::tenure(PartitionId partition, const NodeId& node) const {
  if (partition >= assignment.size()) return std::nullopt;
  const auto& replicas = assignment[partition];
  for (size_t i = 0; i < replicas.size(); ++i)
    if (members[replicas[i]].id == node) return since.empty() ? 0 : since[partition][i];
  return std::nullopt;
}

std::optional<uint32_t> LayoutState::tenure(PartitionId partition, const NodeId& node) const {
  auto now = current.tenure(partition, node);
  return now || !next ? now : next->tenure(partition, node);
}

uint32_t Layout::short_of_copies() const {
  return static_cast<uint32_t>(
      std::count_if(assignment.begin(), assignment.end(),
                    [this](const auto& replicas) { return replicas.size() < copies; }));
}

bool LayoutState::recovers(const LayoutState& old, const NodeId& node) const {
  return !has_node(lost, node) &&
         std::any_of(former.begin(), former.end(), [&](const FormerCluster& before) {
           return before.cluster == old.cluster && old.epoch <= before.epoch;
         });
}

bool LayoutState::has_departed(const NodeId& node) const { return has_node(departed, node); }

bool LayoutState::is_evicted(const NodeId& node) const {
  return std::ranges::count(evicted, node, &EvictedNode::id) > 0;
}

const Member* LayoutState::member(const NodeId& node) const {
  const Member* now = current.find(node);
  return now != nullptr || !next ? now : next->find(node);
}

const GatewayNode* LayoutState::gateway(const NodeId& node) const {
  const auto found = std::ranges::find(gateways, node, &GatewayNode::id);
  return found == gateways.end() ? nullptr : &*found;
}

bool LayoutState::replaced(const NodeId& node) const {
  if (!next) return false;
  const Member* old = current.find(node);
  if (!old) return false;
  return std::any_of(next->members.begin(), next->members.end(), [&](const Member& member) {
    return member.name == old->name && member.id != node;
  });
}

std::vector<NodeId> ReplicaSets::all() const {
  std::vector<NodeId> nodes = current;
  for (const NodeId& node : next)
    if (!has_node(nodes, node)) nodes.push_back(node);
  if (has_arbiter())
    std::stable_partition(nodes.begin(), nodes.end(),
                          [this](const NodeId& node) { return keeps_blocks(node); });
  return nodes;
}

bool ReplicaSets::keeps_blocks_now(const NodeId& node) const {
  return has_node(current, node) && node != arbiter;
}

bool ReplicaSets::keeps_blocks(const NodeId& node) const {
  return keeps_blocks_now(node) || (has_node(next, node) && node != next_arbiter);
}

std::vector<NodeId> ReplicaSets::data_nodes() const {
  std::vector<NodeId> nodes = all();
  std::erase_if(nodes, [this](const NodeId& node) { return !keeps_blocks(node); });
  return nodes;
}

bool ReplicaSets::quorum(const std::vector<NodeId>& yes) const {
  return is_majority(current, yes) && (next.empty() || is_majority(next, yes));
}

bool ReplicaSets::changes() const {
  if (next.empty()) return false;
  return current.size() != next.size() || arbiter != next_arbiter ||
         std::any_of(next.begin(), next.end(),
                     [this](const NodeId& node) { return !has_node(current, node); });
}

ReplicaSets replica_sets(const LayoutState& state, PartitionId partition) {
  ReplicaSets sets;
  sets.current = state.current.replicas(partition);
  if (const Member* arbiter = state.current.arbiter(partition)) sets.arbiter = arbiter->id;
  if (!state.next) return sets;
  sets.next = state.next->replicas(partition);
  if (const Member* arbiter = state.next->arbiter(partition)) sets.next_arbiter = arbiter->id;
  return sets;
}

}  // namespace covey
