#include "admin/redundancy.h"

#include <set>

#include "gossip/ring/topology.h"
#include "tests/unit/test.h"

namespace covey {
namespace {

// Four nodes. The even partitions are on nodes 0, 1 and 2, and the odd ones on 0, 1 and 3.
struct FourNodes {
  Layout layout;
  std::vector<NodeView> nodes;
  Sizes sizes;

  FourNodes() {
    layout.copies = 3;
    for (uint8_t n = 0; n < 4; ++n) {
      NodeView& node = nodes.emplace_back();
      node.id.bytes[0] = n + 1;
      node.state = "alive";
      layout.members.push_back({node.id, "n" + std::to_string(n), "zone", 1});
    }
    for (uint16_t partition = 0; partition < 8; ++partition)
      layout.assignment.push_back({0, 1, static_cast<uint16_t>(2 + partition % 2)});
    auto bucket = std::make_shared<BucketState>();
    bucket->space = {bucket->id, 8, 8, false};
    sizes.holds[bucket->id] = {.objects = 16, .bytes = 800};
    sizes.buckets.push_back(bucket);
  }

  // Each of the bucket's shards holds 100 bytes.
  PartitionId partition_of(uint32_t shard) const {
    return shard_partition(sizes.buckets[0]->id, shard, 8);
  }
  uint64_t bytes_of(const std::set<PartitionId>& partitions) const {
    uint64_t bytes = 0;
    for (uint32_t shard = 0; shard < 8; ++shard)
      bytes += partitions.contains(partition_of(shard)) ? 100 : 0;
    return bytes;
  }

  std::optional<api::ReducedRedundancy> reduced() const {
    return reduced_redundancy(layout, nodes, &sizes);
  }
};

}  // namespace

TEST_CASE_FIXTURE(FourNodes, "the data of an unreachable node has reduced redundancy") {
  EXPECT_FALSE(reduced());
  nodes[3].silent = true;
  REQUIRE(reduced());
  EXPECT(reduced()->partitions == 4);
  EXPECT(reduced()->bytes == bytes_of({1, 3, 5, 7}));
  EXPECT(reduced()->bytes > 0);
  EXPECT(reduced()->fewest_copies == 2);
  EXPECT_FALSE(reduced()->upper_bound);
  nodes[0].state = "dead";
  EXPECT(reduced()->bytes == 800);
  EXPECT(reduced()->fewest_copies == 1);
}

TEST_CASE_FIXTURE(FourNodes, "blocks that a node has not checked do not count as copies") {
  nodes[0].gaps.unchecked = {partition_of(0)};
  REQUIRE(reduced());
  EXPECT(reduced()->bytes == bytes_of({partition_of(0)}));
  EXPECT(reduced()->upper_bound);
}

TEST_CASE_FIXTURE(FourNodes, "partitions that were not counted make the sizes unknown") {
  nodes[3].silent = true;
  sizes.silent = {partition_of(0)};
  EXPECT_FALSE(reduced()->bytes);
  EXPECT(contents_of(sizes, {})->partial);
  sizes.holds.clear();
  EXPECT_FALSE(contents_of(sizes, {}));
}

}  // namespace covey
