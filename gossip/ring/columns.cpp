#include "gossip/ring/columns.h"

#include <algorithm>

#include "gossip/ring/recovery.h"

namespace covey {

bool can_have_columns(const Layout& layout, PartitionId partition) {
  return layout.assignment[partition].size() == kColumns && layout.arbiter(partition) == nullptr;
}

void number_columns(const Layout& before, Layout& layout) {
  std::vector<std::vector<uint8_t>> all(layout.partitions());
  for (PartitionId p = 0; p < layout.partitions(); ++p) {
    if (!can_have_columns(layout, p)) continue;
    std::vector<uint8_t>& columns = all[p];
    for (const NodeId& node : layout.replicas(p))
      columns.push_back(column_of(before, p, node).value_or(kColumns));
    // The XOR is the dearest column. Every box gets its part of those.
    for (uint8_t step = 0; step < kColumns; ++step) {
      const auto column = static_cast<uint8_t>((p + step) % kColumns);
      if (std::count(columns.begin(), columns.end(), column) == 0)
        *std::find(columns.begin(), columns.end(), kColumns) = column;
    }
  }
  layout.columns = std::move(all);
}

std::optional<uint8_t> column_of(const Layout& layout, PartitionId partition, const NodeId& node) {
  if (partition >= layout.columns.size()) return std::nullopt;
  for (size_t i = 0; i < layout.columns[partition].size(); ++i)
    if (layout.members[layout.assignment[partition][i]].id == node)
      return layout.columns[partition][i];
  return std::nullopt;
}

std::optional<uint8_t> column_of(const LayoutState& state, PartitionId partition,
                                 const NodeId& node) {
  const std::optional<uint8_t> now = column_of(state.current, partition, node);
  if (!state.next || !state.next->tenure(partition, node)) return now;
  const Member* arbiter = state.next->arbiter(partition);
  if (arbiter != nullptr && arbiter->id == node) return now;
  const std::optional<uint8_t> next = column_of(*state.next, partition, node);
  return now == next || !state.current.tenure(partition, node) || is_restoring(state)
             ? next
             : std::nullopt;
}

bool is_needed_for_blocks(const LayoutState& state, PartitionId partition, const NodeId& node) {
  if (is_restoring(state)) return false;  // every replica keeps the blocks that it had
  const ReplicaSets sets = replica_sets(state, partition);
  if (sets.has_arbiter()) return sets.changes() && node != sets.next_arbiter;
  if (!state.current.has_columns()) return false;
  const std::optional<uint8_t> now = column_of(state.current, partition, node);
  return !state.current.tenure(partition, node) || now != column_of(*state.next, partition, node);
}

}  // namespace covey
