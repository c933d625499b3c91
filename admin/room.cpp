#include "admin/room.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/core/human.h"
#include "base/core/limits.h"
#include "base/core/round.h"
#include "gossip/ring/balance.h"
#include "gossip/ring/topology.h"

namespace covey {

uint64_t room_on(const BoxSpace& box) {
  if (box.refuses) return 0;
  uint64_t room = box.garbage_bytes;
  for (uint64_t free : box.free_bytes)
    room += round_down(free - std::min(free, box.reserved_bytes), kSegmentBytes);
  uint64_t used = box.block_bytes + box.reserved_bytes;
  if (!box.rows_free_bytes) {
    used += box.row_bytes;
  } else {
    // Each disk takes its share. A box that is nearly empty tells little of what will come.
    const auto rows = static_cast<double>(box.row_bytes);
    const double share = rows / (rows + static_cast<double>(box.block_bytes + kSegmentBytes));
    const double blocks = static_cast<double>(room) / (1 - share);
    const double others = static_cast<double>(*box.rows_free_bytes) / std::max(share, 1e-6);
    room = static_cast<uint64_t>(std::min(blocks, others));
  }
  return std::min(room, box.capacity_bytes - std::min(box.capacity_bytes, used));
}

std::vector<uint64_t> free_bytes(const Layout& layout, const std::vector<NodeView>& nodes) {
  std::vector<uint64_t> free;
  for (const Member& member : layout.members) {
    auto node = std::find_if(nodes.begin(), nodes.end(),
                             [&member](const NodeView& one) { return one.id == member.id; });
    if (node == nodes.end()) {
      free.push_back(0);
      continue;
    }
    if (node->room_bytes) {
      free.push_back(*node->room_bytes);
      continue;
    }
    // Nothing is known about a node that has been down since this one started.
    if (!node->answers() && node->version.empty() && node->free_bytes == 0) {
      free.push_back(member.capacity_bytes);
      continue;
    }
    // It does not answer, or is of a release that does not tell.
    const uint64_t used = std::min(node->used_bytes, member.capacity_bytes);
    free.push_back(std::min(node->free_bytes, member.capacity_bytes - used));
  }
  return free;
}

std::vector<uint64_t> partition_weights(const Layout& layout, const Sizes& sizes) {
  std::vector<uint64_t> weights(layout.partitions());
  for (const BucketRef& bucket : sizes.buckets) {
    const auto bytes = static_cast<uint64_t>(std::max<int64_t>(sizes.of(bucket->id).bytes, 0));
    for (uint32_t shard = 0; shard < bucket->space.shards; ++shard)
      weights[shard_partition(bucket->id, shard, layout.partitions())] +=
          bytes / bucket->space.shards;
  }
  return significant_sizes(layout, std::move(weights));
}

std::optional<Problem> imbalance_problem(const Layout& layout, const std::vector<NodeView>& nodes,
                                         const std::vector<uint64_t>& weights) {
  if (weights.empty()) return std::nullopt;
  // Twice the gain that a plan needs, because the plan uses exact sizes.
  const Room now = *weighted_room(layout, weights);
  const uint64_t worthwhile = now.bytes + now.bytes / 10;
  if (room_of(layout)->bytes < worthwhile) return std::nullopt;
  const BalanceInput input{weights, free_bytes(layout, nodes)};
  Layout balanced = layout;
  balance_layout(layout, input, balanced);
  const uint64_t possible = weighted_room(balanced, weights)->bytes;
  if (possible < worthwhile) return std::nullopt;
  Problem problem;
  problem.kind = "unbalanced", problem.node = layout.members[now.full_first].name;
  const bool is_urgent = room_of(layout, input.free_bytes, weights)->bytes < now.bytes / 3;
  problem.severity = is_urgent ? Severity::kWarning : Severity::kNote;
  problem.what = fmt::format("node {} holds more than its share of the data", problem.node);
  problem.means = fmt::format("rebalancing would raise the usable capacity from {} to about {}",
                              human_size(now.bytes), human_size(possible));
  problem.next = {"preview the change: covey layout plan", "rebalance: covey layout apply"};
  return problem;
}

std::optional<api::Room> cluster_room(const Layout& layout, const std::vector<NodeView>& nodes,
                                      const std::optional<Growth>& growth,
                                      const std::vector<uint64_t>& weights) {
  std::vector<uint64_t> free = free_bytes(layout, nodes);
  auto all = weighted_room(layout, weights), left = room_of(layout, free, weights);
  if (!all || !left) return {};
  api::Room room{.bytes = all->bytes, .free_bytes = left->bytes};
  free[left->full_first] = UINT64_MAX;
  // Boxes differ a little, and so do their shares.
  if (layout.members.size() > 1 && room_of(layout, free, weights)->bytes / 10 * 9 > left->bytes)
    room.full_first = layout.members[left->full_first].name;
  const std::string& zone = layout.members.front().zone;
  const bool zones = std::any_of(layout.members.begin(), layout.members.end(),
                                 [&zone](const Member& one) { return one.zone != zone; });
  if (growth)
    room.one_more_box = {growth->capacity_bytes, zones ? growth->zone : "", growth->bytes};
  return room;
}

}  // namespace covey
