#include "store/sync/left_partitions.h"

#include "base/core/log.h"
#include "store/sync/purge.h"
#include "store/sync/sync_peers.h"

namespace covey {

bool LeftPartitions::has_left(PartitionId partition) const {
  return !replicas_of(deps_.topology, partition).self_in;
}

std::set<PartitionId> LeftPartitions::find() const {
  std::set<PartitionId> found;
  for (PartitionId p = 0; p < deps_.topology.layout()->current.partitions(); ++p) {
    if (!has_left(p)) continue;
    // There may be blocks without rows: a crash can undo that a bad copy was set aside.
    const bool has_blocks = deps_.block_bytes && deps_.block_bytes(p) > 0;
    if (left_.contains(p) || has_blocks || !partition_is_empty(deps_.kv, p).value_or(false))
      found.insert(p);
  }
  return found;
}

Task<void> LeftPartitions::purge(const Scope& scope) {
  const std::set<PartitionId> left = left_;
  for (const PartitionId partition : left) {
    if (scope.stop_requested() || !has_left(partition)) continue;
    Status gone;
    if (deps_.purge_blocks)
      gone = co_await deps_.purge_blocks(partition, deps_.clock.after(kBlocksTurn));
    if (!gone) {
      log_debug("cannot transfer partition {} to its new replicas yet: {}", partition,
                to_string(gone.error()));
      continue;
    }
    std::function<bool()> go_on = [this, partition] { return has_left(partition); };
    gone = co_await purge_partition(deps_.kv, partition, std::move(go_on));
    deps_.replica.purged(partition);
    if (gone) left_.erase(partition);
  }
}

}  // namespace covey
