#include "admin/redundancy.h"

#include <algorithm>

#include "admin/verdict.h"
#include "gossip/ring/arbiters.h"
#include "gossip/ring/topology.h"

namespace covey {
namespace {

uint64_t at_least_zero(int64_t value) { return static_cast<uint64_t>(std::max<int64_t>(value, 0)); }

// The number of the bucket's shards that are in one of the sorted `partitions`.
uint32_t shards_in(const BucketState& bucket, const std::vector<PartitionId>& partitions) {
  if (partitions.empty()) return 0;
  uint32_t count = 0;
  for (uint32_t shard = 0; shard < bucket.space.shards; ++shard)
    if (std::ranges::binary_search(partitions,
                                   shard_partition(bucket.id, shard, bucket.space.partitions)))
      ++count;
  return count;
}

// An estimate, which assumes that the shards of a bucket are equally large.
std::optional<uint64_t> bytes_in(const Sizes& sizes, const std::vector<PartitionId>& partitions) {
  uint64_t bytes = 0;
  for (const BucketRef& bucket : sizes.buckets) {
    if (shards_in(*bucket, sizes.silent) > 0) return std::nullopt;
    bytes += at_least_zero(sizes.of(bucket->id).bytes) * shards_in(*bucket, partitions) /
             bucket->space.shards;
  }
  return bytes;
}

}  // namespace

std::optional<api::Contents> contents_of(const Sizes& sizes, WallTime now) {
  api::Contents contents{.buckets = sizes.buckets.size(),
                         .exact = true,
                         .age_ms = std::max<int64_t>(now.ms - sizes.at.ms, 0)};
  for (const BucketRef& bucket : sizes.buckets) {
    const Usage usage = sizes.of(bucket->id);
    contents.objects += at_least_zero(usage.objects);
    contents.bytes += at_least_zero(usage.bytes);
    contents.compressed_bytes += at_least_zero(usage.compressed_bytes());
    contents.exact = contents.exact && sizes.exact(*bucket);
    contents.partial = contents.partial || shards_in(*bucket, sizes.silent) > 0;
  }
  if (contents.partial && contents.objects == 0) return std::nullopt;
  return contents;
}

std::optional<api::ReducedRedundancy> reduced_redundancy(const Layout& layout,
                                                         const std::vector<NodeView>& nodes,
                                                         const Sizes* sizes) {
  const ServingNodes serving = serving_nodes(nodes);
  const uint64_t wanted = block_copies(layout);
  api::ReducedRedundancy reduced{.fewest_copies = wanted};
  std::vector<PartitionId> partitions;
  for (PartitionId partition = 0; partition < layout.partitions(); ++partition) {
    const Member* arbiter = layout.arbiter(partition);
    uint64_t responding = 0;
    uint64_t confirmed = 0;
    for (const NodeId& id : layout.replicas(partition)) {
      const auto node = serving.find(id);
      if (node == serving.end() || (arbiter != nullptr && arbiter->id == id)) continue;
      ++responding;
      if (!node->second.gaps.has(partition)) ++confirmed;
    }
    if (confirmed >= wanted) continue;
    partitions.push_back(partition);
    reduced.fewest_copies = std::min(reduced.fewest_copies, confirmed);
    reduced.upper_bound = reduced.upper_bound || confirmed < responding;
  }
  if (partitions.empty()) return std::nullopt;
  reduced.partitions = partitions.size();
  if (sizes != nullptr) reduced.bytes = bytes_in(*sizes, partitions);
  return reduced;
}

}  // namespace covey
