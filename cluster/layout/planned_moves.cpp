#include "cluster/layout/planned_moves.h"

#include <algorithm>

#include "cluster/layout/change.h"
#include "gossip/ring/columns.h"

namespace covey {
namespace {

// A part of 8 MiB has three wide stripes.
constexpr double kWideShare = 3.0 / 8;

uint64_t less_by(uint64_t bytes, uint64_t some) { return bytes - std::min(bytes, some); }

PartitionSize size_at(const SizesByNode& sizes, const NodeId& node, PartitionId partition) {
  return sizes.contains(node) ? sizes.at(node)[partition] : PartitionSize();
}

// What a new replica fetches. One that is added to three others gets no narrow column.
uint64_t arriving_bytes(const Layout& next, const Move& move, const PartitionSize& full) {
  const bool has_share =
      column_of(next, move.partition, move.to).value_or(0) < all_columns(ErasureCode::kNarrow);
  return has_share || full.has_wide_stripes != 0 ? full.bytes
                                                 : less_by(full.bytes, full.column_bytes);
}

// A replica that loses its column gets full copies.
void add_full_copies(const LayoutState& joint, const SizesByNode& sizes, PartitionId partition,
                     std::map<NodeId, PlannedMoves>& nodes) {
  const PartitionSize full = full_size(sizes, partition);
  const ErasureCode code = full.has_wide_stripes != 0 ? ErasureCode::kWide : ErasureCode::kNarrow;
  const ReplicaSets sets = replica_sets(joint, partition);
  for (const NodeId& node : sets.next) {
    if (column_of(*joint.next, partition, node, code) || node == sets.next_arbiter) continue;
    // A narrow column is half of the data.
    if (code == ErasureCode::kNarrow && column_of(joint.current, partition, node))
      nodes[node].in_bytes += full.bytes;
    if (code == ErasureCode::kWide)
      nodes[node].in_bytes +=
          less_by(full.coded_bytes, has_node(sets.current, node)
                                        ? size_at(sizes, node, partition).column_bytes
                                        : full.column_bytes);
  }
}

// Objects are converted partition by partition, and each old column is freed soon after its
// replacement is written. The node therefore needs space only for the highest running total.
void add_conversion(const Layout& next, const SizesByNode& sizes, const NodeId& node,
                    PlannedMoves& moves) {
  int64_t growth = 0, peak = 0;
  uint64_t written = 0;
  for (PartitionId p = 0; p < next.partitions(); ++p) {
    const std::optional<uint8_t> column = column_of(next, p, node);
    if (!column) continue;
    const PartitionSize full = full_size(sizes, p);
    uint64_t share = full.unpaired_bytes;
    if (code_of(next) == ErasureCode::kWide)
      share = static_cast<uint64_t>(static_cast<double>(full.coded_bytes) * kWideShare);
    else if (*column < all_columns(ErasureCode::kNarrow))
      share += less_by(full.coded_bytes, full.unpaired_bytes) / 2;
    const uint64_t freed = size_at(sizes, node, p).column_bytes;
    written += share, moves.out_bytes += freed;
    growth += static_cast<int64_t>(share) - static_cast<int64_t>(freed);
    peak = std::max(peak, growth);
  }
  moves.in_bytes += written, moves.held_bytes += written - static_cast<uint64_t>(peak);
}

}  // namespace

std::map<NodeId, PlannedMoves> planned_moves(const LayoutState& joint, const SizesByNode& sizes) {
  const Layout& next = *joint.next;
  std::map<NodeId, PlannedMoves> nodes;
  for (const Layout* layout : {&joint.current, &next})
    for (const Member& member : layout->members) nodes[member.id].name = member.name;
  for (const Move& move : moves_of(joint.current, next)) {
    PlannedMoves& node = nodes[move.to];
    ++node.in;
    if (!move.blocks) continue;
    node.in_bytes += arriving_bytes(next, move, full_size(sizes, move.partition));
    node.held_bytes += size_at(sizes, move.to, move.partition).block_bytes;
  }
  for (const Move& move : moves_of(next, joint.current)) {
    ++nodes[move.to].out;
    if (move.blocks)
      nodes[move.to].out_bytes +=
          arriving_bytes(joint.current, move, full_size(sizes, move.partition));
  }
  for (PartitionId p = 0; p < next.partitions(); ++p) add_full_copies(joint, sizes, p, nodes);
  if (next.tolerance != joint.current.tolerance && next.copies == kCopiesMax)
    for (const Member& member : next.members)
      add_conversion(next, sizes, member.id, nodes[member.id]);
  return nodes;
}

}  // namespace covey
