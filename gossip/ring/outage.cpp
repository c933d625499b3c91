#include "gossip/ring/outage.h"

namespace covey {
namespace {

// `gone` may be null.
Outage judge_outage(const LayoutState& layout, const ServingNodes& serving, const NodeId* gone) {
  Outage outage;
  std::vector<NodeId> voting, with_room, with_blocks;  // out here, they allocate only once
  for (PartitionId p = 0; p < layout.current.partitions(); ++p) {
    const ReplicaSets sets = replica_sets(layout, p);
    const std::vector<NodeId> replicas = sets.all();
    if (gone != nullptr && !has_node(replicas, *gone)) continue;
    for (auto* nodes : {&voting, &with_room, &with_blocks}) nodes->clear();
    for (const NodeId& id : replicas) {
      const auto node = serving.find(id);
      if (node == serving.end() || (gone != nullptr && id == *gone)) continue;
      voting.push_back(id);
      if (node->second.takes_uploads) with_room.push_back(id);
      if (!node->second.gaps.has(p)) with_blocks.push_back(id);
    }
    if (!sets.quorum(voting)) {
      outage.no_quorum.push_back(p);
      continue;
    }
    if (!sets.quorum(with_room)) outage.no_uploads.push_back(p);
    // The replicas of the next layout need no old block before that layout begins.
    if (!is_majority(sets.current, with_blocks)) outage.no_blocks.push_back(p);
  }
  return outage;
}

}  // namespace

Outage outage_of(const LayoutState& layout, const ServingNodes& serving) {
  return judge_outage(layout, serving, nullptr);
}

Outage outage_without(const LayoutState& layout, const ServingNodes& serving, const NodeId& gone) {
  return judge_outage(layout, serving, &gone);
}

}  // namespace covey
