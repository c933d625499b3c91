#include "gossip/ring/outage.h"

#include <algorithm>

#include "base/core/seeded_bug.h"
#include "gossip/ring/columns.h"

namespace covey {
namespace {

// A majority of five replicas is not enough for a 2+1 stripe, which needs two of three specific
// replicas. `complete`: the serving replicas that have their blocks.
bool lacks_narrow_columns(const Layout& layout, PartitionId partition, const ServingNodes& serving,
                          const std::vector<NodeId>& complete) {
  const auto has_narrow = [&](const NodeId& id) {
    return serving.at(id).gaps.narrow.contains(partition);
  };
  if (std::ranges::none_of(complete, has_narrow) || SEEDED_BUG("wide-verdict-early")) return false;
  return std::ranges::count_if(layout.replicas(partition), [&](const NodeId& id) {
           return !has_node(complete, id) &&
                  column_of(layout, partition, id).value_or(0) < all_columns(ErasureCode::kNarrow);
         }) > 1;
}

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
    if (!is_majority(sets.current, with_blocks) ||
        lacks_narrow_columns(layout.current, p, serving, with_blocks))
      outage.no_blocks.push_back(p);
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

bool tolerates_two_failures(const LayoutState& layout, const ServingNodes& serving) {
  for (PartitionId p = 0; p < layout.current.partitions(); ++p) {
    const ReplicaSets sets = replica_sets(layout, p);
    if (sets.current.size() < kCopiesMax || (layout.joint() && sets.next.size() < kCopiesMax))
      return false;
    for (const NodeId& id : sets.all()) {
      const auto node = serving.find(id);
      if (node == serving.end() || !node->second.takes_uploads || node->second.gaps.has(p) ||
          node->second.gaps.narrow.contains(p))
        return false;
    }
  }
  return true;
}

}  // namespace covey
