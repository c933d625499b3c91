#include "gossip/ring/outage.h"

#include <algorithm>
#include <optional>

#include "base/core/seeded_bug.h"
#include "gossip/ring/columns.h"

namespace covey {
namespace {

// The replicas of one partition in one version of the layout.
struct ReplicaCounts {
  size_t all = 0, voting = 0, with_room = 0, with_blocks = 0;
  bool has_gone = false;    // one of them is the node whose departure is judged
  bool has_narrow = false;  // one that has its blocks may still have 2+1 stripes
  bool is_majority(size_t ReplicaCounts::* some) const { return 2 * (this->*some) > all; }
};

// The health check counts every partition several times in each pass, so each member is looked up
// only once, and a partition allocates nothing.
class ReplicaCounter {
 public:
  // `gone` may be null.
  ReplicaCounter(const Layout& layout, const ServingNodes& serving, const NodeId* gone)
      : layout_(layout) {
    for (const Member& member : layout.members) {
      const bool is_gone = gone != nullptr && member.id == *gone;
      if (is_gone) gone_ = serving_.size();
      const auto node = serving.find(member.id);
      serving_.push_back(is_gone || node == serving.end() ? nullptr : &node->second);
    }
  }

  ReplicaCounts count(PartitionId partition) const {
    ReplicaCounts counts;
    if (partition >= layout_.partitions()) return counts;
    for (const uint16_t member : layout_.assignment[partition]) {
      ++counts.all;
      counts.has_gone |= member == gone_;
      const ServingNode* node = serving_[member];
      if (node == nullptr) continue;
      ++counts.voting;
      counts.with_room += node->takes_uploads;
      if (node->gaps.has(partition)) continue;
      ++counts.with_blocks;
      counts.has_narrow |= node->gaps.narrow.contains(partition);
    }
    return counts;
  }

  // A majority of five replicas is not enough for a 2+1 stripe, which needs two of three specific
  // replicas.
  bool lacks_narrow_columns(PartitionId partition) const {
    const auto is_lacking = [&](uint16_t member) {
      return (serving_[member] == nullptr || serving_[member]->gaps.has(partition)) &&
             column_of(layout_, partition, layout_.members[member].id).value_or(0) <
                 all_columns(ErasureCode::kNarrow);
    };
    return std::ranges::count_if(layout_.assignment[partition], is_lacking) > 1 &&
           !SEEDED_BUG("wide-verdict-early");
  }

 private:
  const Layout& layout_;
  std::vector<const ServingNode*> serving_;  // by member; null: it does not serve
  std::optional<size_t> gone_;
};

// `gone` may be null.
Outage judge_outage(const LayoutState& layout, const ServingNodes& serving, const NodeId* gone) {
  const Layout none;
  const ReplicaCounter current(layout.current, serving, gone);
  const ReplicaCounter coming(layout.next ? *layout.next : none, serving, gone);
  Outage outage;
  for (PartitionId p = 0; p < layout.current.partitions(); ++p) {
    const ReplicaCounts now = current.count(p), next = coming.count(p);
    if (gone != nullptr && !now.has_gone && !next.has_gone) continue;
    const auto is_quorum = [&](size_t ReplicaCounts::* some) {
      return now.is_majority(some) && (next.all == 0 || next.is_majority(some));
    };
    if (!is_quorum(&ReplicaCounts::voting)) {
      outage.no_quorum.push_back(p);
      continue;
    }
    if (!is_quorum(&ReplicaCounts::with_room)) outage.no_uploads.push_back(p);
    // The replicas of the next layout need no old block before that layout begins.
    if (!now.is_majority(&ReplicaCounts::with_blocks) ||
        ((now.has_narrow || next.has_narrow) && current.lacks_narrow_columns(p)))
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
