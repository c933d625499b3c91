#include "admin/unserved.h"

#include "admin/health.h"
#include "gossip/ring/topology.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

constexpr uint32_t kPartitions = 256;
constexpr uint32_t kShards = 8;

NodeId node(int n) {
  NodeId id;
  id.bytes[0] = static_cast<uint8_t>(n);
  return id;
}

BucketRef bucket(const std::string& name, int number, bool available = false) {
  auto made = std::make_shared<BucketState>();
  made->name = name;
  made->id.bytes[0] = static_cast<uint8_t>(number);
  made->space = {made->id, kShards, kPartitions, available};
  return made;
}

PartitionId partition_of(const BucketRef& bucket, uint32_t shard) {
  return shard_partition(bucket->id, shard, kPartitions);
}

// Nodes 1 to 5. Partitions are on nodes 1, 2 and 3, but `lost` ones on 1, 4 and 5; that of the
// buckets is on all.
LayoutState five(const std::vector<PartitionId>& lost) {
  LayoutState state;
  state.current.version = 1, state.current.copies = 3;
  for (int n = 1; n <= 5; ++n)
    state.current.members.push_back({node(n), "n" + std::to_string(n), "z", 1});
  state.current.assignment.assign(kPartitions, {0, 1, 2});
  for (PartitionId p : lost) state.current.assignment[p] = {0, 3, 4};
  state.current.assignment[buckets_partition(kPartitions)] = {0, 1, 2, 3, 4};
  return state;
}

// Nodes 4 and 5 are dead, and one more of them if `three`.
Health judge_unserved(const LayoutState& state, const std::vector<BucketRef>* buckets,
                      bool three = false) {
  std::vector<NodeView> nodes;
  for (int n = 1; n <= 5; ++n) {
    NodeView view;
    view.id = node(n);
    view.state = n >= (three ? 3 : 4) ? "dead" : "alive";
    nodes.push_back(view);
  }
  return judge_health(&state, nodes, WallTime{1'000'000}, buckets);
}

const Problem* no_quorum(const Health& health) {
  for (const Problem& problem : health.problems)
    if (problem.kind == "no-quorum") return &problem;
  return nullptr;
}

}  // namespace

TEST_CASE("what lacks a quorum is told in buckets and shares of their keys") {
  std::vector<BucketRef> buckets{bucket("logs", 1), bucket("photos", 2), bucket("sites", 3, true)};
  // All of its shards are in partitions of their own.
  std::vector<PartitionId> lost{partition_of(buckets[1], 0), partition_of(buckets[1], 1),
                                partition_of(buckets[0], 3), partition_of(buckets[2], 1)};
  Health health = judge_unserved(five(lost), &buckets);
  EXPECT(health.summary ==
         "UNAVAILABLE: 25% of the keys in bucket photos and 13% of logs cannot be read or "
         "written (2 of 5 nodes unreachable)");
  REQUIRE(no_quorum(health));
  EXPECT(no_quorum(health)->means ==
         "buckets with unavailable keys cannot be listed; all other requests are served");
  EXPECT(no_quorum(health)->refuses_writes);
  const api::Unserved shown = to_api(health.unserved);
  EXPECT(shown.all == false);
  EXPECT(shown.partitions == 4);
  EXPECT(shown.buckets == 2);
  EXPECT(api::write_json(shown.named.at(0)) == R"({"bucket":"photos","shares":2,"of":8})");
  // Names and settings of buckets are gone, too, but for those that need no quorum.
  health = judge_unserved(five(lost), &buckets, true);
  EXPECT(health.summary.starts_with(
      "UNAVAILABLE: no bucket with strong consistency can be read, written or listed (3 of 5"));
  EXPECT(to_api(health.unserved).all == true);
}

TEST_CASE("stale reads are named where they stand in for a quorum") {
  auto registry = std::make_shared<BucketState>(*bucket("registry", 2));
  registry->stale_reads = true;
  const std::vector<BucketRef> buckets{bucket("logs", 1), registry};
  const LayoutState state = five({partition_of(buckets[0], 3)});
  const Health some = judge_unserved(state, &buckets);
  EXPECT(some.unserved.what().ends_with("in bucket logs cannot be read or written"));
  EXPECT(no_quorum(some)->next.at(0) == "start the nodes that are not responding");
  EXPECT(judge_unserved(state, &buckets, true).unserved.what() ==
         "no bucket can be read, written or listed, except for stale reads of bucket registry");
}

TEST_CASE("many buckets are counted, and partitions without keys trouble nobody") {
  std::vector<BucketRef> buckets;
  for (int n = 1; n <= 40; ++n) buckets.push_back(bucket("b" + std::to_string(n), n));
  std::vector<PartitionId> most;
  for (PartitionId p = 1; p < kPartitions; ++p) most.push_back(p);
  Health health = judge_unserved(five(most), &buckets);
  EXPECT(health.unserved.buckets.size() == 40);
  EXPECT(health.unserved.keys() ==
         "all of the keys in bucket b1, all of b10, all of b11, all of b12, all of b13, and some "
         "keys in 35 more buckets");

  const std::vector<BucketRef> none;
  health = judge_unserved(five({7, 8, 9}), &none);
  EXPECT(health.summary ==
         "degraded: 2 of 5 nodes unreachable; all data is available, but no further failure is "
         "tolerated");
  REQUIRE(no_quorum(health));
  EXPECT(no_quorum(health)->what == "1% of the keys in new buckets cannot be read or written");
  EXPECT_FALSE(no_quorum(health)->refuses_reads);

  health = judge_unserved(five({7, 8, 9}), nullptr);  // nobody has looked yet
  EXPECT(health.summary.starts_with("UNAVAILABLE: about 1% of all keys cannot be read"));
  EXPECT(judge_unserved(five({}), &buckets).unserved.any() == false);
}
