#include "store/sync/log_cursors.h"

#include "base/core/limits.h"
#include "base/core/seeded_bug.h"

namespace covey {
namespace {

// Whether a cursor from `epoch` is still valid.
bool cursor_holds(const Topology& topology, PartitionId partition, const NodeId& node,
                  uint32_t epoch) {
  const auto layout = topology.layout();
  if (epoch == layout->epoch || SEEDED_BUG("changelog-any-tenure")) return true;
  const std::optional<uint32_t> since = layout->tenure(partition, topology.self());
  const bool recovered = !layout->former.empty() && layout->former.back().epoch >= epoch;
  if (!since || *since > epoch || recovered) return false;
  if (node != topology.self()) return layout->tenure(partition, node).value_or(epoch + 1) <= epoch;
  // Except among three or more full copies, a layout also decides which blocks a replica needs.
  const ReplicaSets sets = replica_sets(*layout, partition);
  return sets.current.size() == std::max(layout->current.copies, kCopiesDefault) &&
         !sets.has_arbiter() && !layout->current.has_columns();
}

}  // namespace

LogPosition LogCursors::get(PartitionId partition, const NodeId& node) const {
  if (!cursor_holds(topology_, partition, node, epoch_)) return {};
  const auto found = cursors_.find({partition, node});
  return found == cursors_.end() ? LogPosition() : found->second;
}

void LogCursors::set(PartitionId partition, const NodeId& node, uint32_t epoch,
                     LogPosition position) {
  if (epoch != topology_.layout()->epoch) return;
  if (const uint32_t before = std::exchange(epoch_, epoch); before != epoch)
    std::erase_if(cursors_, [&](const auto& cursor) {
      return !cursor_holds(topology_, cursor.first.first, cursor.first.second, before);
    });
  cursors_[{partition, node}] = position;
}

std::vector<PartitionId> LogCursors::partitions(const NodeId& node) const {
  std::vector<PartitionId> found;
  for (const auto& [log, position] : cursors_)
    if (log.second == node) found.push_back(log.first);
  return found;
}

std::map<PartitionId, std::string> LogCursors::save(
    const std::function<bool(PartitionId)>& has_blocks) const {
  std::map<PartitionId, std::string> rows;
  for (const auto& [log, position] : cursors_) {
    if (log.second == topology_.self() && !has_blocks(log.first)) continue;
    std::string& row = rows[log.first];
    Writer writer(row);
    if (row.empty()) writer.u32(epoch_);
    writer.raw(log.second.view()), writer.bytes(position.encode());
  }
  return rows;
}

void LogCursors::restore(PartitionId partition, std::string_view saved) {
  Reader reader(saved);
  const uint32_t epoch = reader.u32();
  // A crash may have interrupted the first save in a new epoch.
  if (epoch < epoch_) return;
  if (std::exchange(epoch_, epoch) != epoch) cursors_.clear();
  while (reader.ok() && !reader.done()) {
    const NodeId node = NodeId::from_bytes(reader.raw(NodeId::kSize)).value_or(NodeId());
    cursors_[{partition, node}] = LogPosition::decode(reader.bytes());
  }
}

}  // namespace covey
