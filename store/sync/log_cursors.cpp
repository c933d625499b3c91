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
  // Except among three full copies, a layout also decides which blocks a replica needs.
  const ReplicaSets sets = replica_sets(*layout, partition);
  return sets.current.size() == kCopiesMax && !sets.has_arbiter() && !layout->current.has_columns();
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

void LogCursors::save(Writer& record) const {
  record.u32(epoch_), record.varint(cursors_.size());
  for (const auto& [log, position] : cursors_)
    record.varint(log.first), record.raw(log.second.view()), record.bytes(position.encode());
}

void LogCursors::restore(Reader& record) {
  epoch_ = record.u32();
  for (uint64_t count = record.varint(); count > 0 && record.ok(); --count) {
    const auto partition = static_cast<PartitionId>(record.varint());
    const NodeId node = NodeId::from_bytes(record.raw(NodeId::kSize)).value_or(NodeId());
    cursors_[{partition, node}] = LogPosition::decode(record.bytes());
  }
}

}  // namespace covey
