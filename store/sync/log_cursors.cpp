#include "store/sync/log_cursors.h"

#include "base/core/seeded_bug.h"

namespace covey {

LogPosition LogCursors::get(PartitionId partition, const NodeId& node) const {
  if (epoch_ != topology_.layout()->epoch && !SEEDED_BUG("changelog-any-epoch")) return {};
  const auto found = cursors_.find({partition, node});
  return found == cursors_.end() ? LogPosition() : found->second;
}

void LogCursors::set(PartitionId partition, const NodeId& node, uint32_t epoch,
                     LogPosition position) {
  if (epoch != topology_.layout()->epoch) return;
  if (std::exchange(epoch_, epoch) != epoch) cursors_.clear();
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
