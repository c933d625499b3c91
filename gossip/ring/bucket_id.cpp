#include "gossip/ring/bucket_id.h"

#include <vector>

#include "gossip/ring/room.h"
#include "gossip/ring/topology.h"

namespace covey {
namespace {

constexpr uint32_t kIdsDrawnPerPartition = 4;

// The buckets' partition has extra replicas (bucket_copies.h), so it should hold no objects.
uint64_t room_with_id(const Layout& layout, uint32_t shards, const BucketId& id) {
  std::vector<uint64_t> weights(layout.partitions());
  for (uint32_t shard = 0; shard < shards; ++shard)
    ++weights[shard_partition(id, shard, layout.partitions())];
  if (weights[buckets_partition(layout.partitions())] > 0) return 0;
  return weighted_room(layout, weights).value_or(Room()).bytes;
}

}  // namespace

BucketId choose_bucket_id(const Layout& layout, uint32_t shards,
                          const std::function<BucketId()>& draw) {
  const uint64_t promised = room_of(layout).value_or(Room()).bytes;
  BucketId best = draw();
  uint64_t best_room = room_with_id(layout, shards, best);
  for (uint32_t drawn = 1; drawn < kIdsDrawnPerPartition * layout.partitions(); ++drawn) {
    if (best_room > 0 && best_room >= promised) break;
    const BucketId id = draw();
    const uint64_t room = room_with_id(layout, shards, id);
    if (room > best_room) best = id, best_room = room;
  }
  return best;
}

}  // namespace covey
