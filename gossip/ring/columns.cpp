#include "gossip/ring/columns.h"

#include <algorithm>

#include "base/core/seeded_bug.h"
#include "gossip/ring/recovery.h"

namespace covey {
namespace {

constexpr uint8_t kNarrowColumns = all_columns(ErasureCode::kNarrow), kUnnumbered = UINT8_MAX;

// The replica without a column whose zone has the fewest narrow columns. A zone can then fail while
// objects are converted, and those three replicas can remain when the other two are dropped.
size_t next_to_number(const Layout& layout, PartitionId partition,
                      const std::vector<uint8_t>& columns) {
  const auto zone_of = [&](size_t i) -> const std::string& {
    return layout.members[layout.assignment[partition][i]].zone;
  };
  size_t best = 0, fewest = SIZE_MAX;
  for (size_t i = 0; i < columns.size(); ++i) {
    if (columns[i] != kUnnumbered) continue;
    if (columns.size() == kNarrowColumns) return i;
    size_t in_zone = 0;
    for (size_t other = 0; other < columns.size(); ++other)
      if (columns[other] < kNarrowColumns && zone_of(other) == zone_of(i)) ++in_zone;
    if (in_zone < fewest) best = i, fewest = in_zone;
  }
  return best;
}

}  // namespace

bool can_have_columns(const Layout& layout, PartitionId partition) {
  return (layout.copies == kCopiesDefault || layout.copies == kCopiesMax) &&
         layout.assignment[partition].size() == layout.copies &&
         layout.arbiter(partition) == nullptr;
}

void number_columns(const Layout& before, Layout& layout) {
  std::vector<std::vector<uint8_t>> all(layout.partitions());
  for (PartitionId p = 0; p < layout.partitions(); ++p) {
    if (!can_have_columns(layout, p)) continue;
    std::vector<uint8_t>& columns = all[p];
    for (const NodeId& node : layout.replicas(p)) {
      const uint8_t old = column_of(before, p, node).value_or(kUnnumbered);
      columns.push_back(old < layout.copies ? old : kUnnumbered);
    }
    // Parity is the most expensive column, so the order rotates with the partition.
    for (uint32_t step = 0; step < layout.copies; ++step) {
      const auto column =
          static_cast<uint8_t>(step < kNarrowColumns ? (p + step) % kNarrowColumns : step);
      if (std::ranges::count(columns, column) == 0)
        columns[next_to_number(layout, p, columns)] = column;
    }
  }
  layout.columns = std::move(all);
}

std::optional<uint8_t> column_of(const Layout& layout, PartitionId partition, const NodeId& node,
                                 ErasureCode code) {
  if (partition >= layout.columns.size() || layout.columns[partition].size() < all_columns(code))
    return std::nullopt;
  for (size_t i = 0; i < layout.columns[partition].size(); ++i)
    if (layout.members[layout.assignment[partition][i]].id == node)
      return layout.columns[partition][i];
  return std::nullopt;
}

std::optional<uint8_t> column_of(const LayoutState& state, PartitionId partition,
                                 const NodeId& node, ErasureCode code) {
  const std::optional<uint8_t> now = column_of(state.current, partition, node, code);
  if (!state.next || !state.next->tenure(partition, node)) return now;
  const Member* arbiter = state.next->arbiter(partition);
  if (arbiter != nullptr && arbiter->id == node) return now;
  const std::optional<uint8_t> next = column_of(*state.next, partition, node, code);
  const bool stores_nothing =
      !state.current.tenure(partition, node) || (now && *now >= all_columns(code));
  return now == next || stores_nothing || is_restoring(state) ? next : std::nullopt;
}

bool is_needed_for_blocks(const LayoutState& state, PartitionId partition, const NodeId& node) {
  if (is_restoring(state)) return false;  // every replica keeps the blocks that it had
  const ReplicaSets sets = replica_sets(state, partition);
  if (sets.has_arbiter()) return sets.changes() && node != sets.next_arbiter;
  if (!state.current.has_columns()) return false;
  return !state.current.tenure(partition, node) ||
         std::ranges::any_of(kErasureCodes, [&](ErasureCode code) {
           if (code == ErasureCode::kWide && SEEDED_BUG("wide-away-excused")) return false;
           return column_of(state.current, partition, node, code) !=
                  column_of(*state.next, partition, node, code);
         });
}

}  // namespace covey
