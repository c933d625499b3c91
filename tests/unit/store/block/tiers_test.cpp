// Slow folders. Both folders are on one simulated disk: tests/cluster fills real ones.
#include "base/async/together.h"
#include "tests/unit/store/block/block_node.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

constexpr uint32_t kTierBodyBytes = 600 * kKiB;  // one in each segment

struct TieredNode {
  TieredNode() {
    node.options.dirs = {"/data", "/slow"}, node.options.slow_dirs = {1};
    REQUIRE(node.start());
  }
  ~TieredNode() { node.stop(); }
  bool is_slow(uint8_t version) {
    return node.store->index().blocks_of(3, block(version, 0).version).value().at(0).dir == 1;
  }
  bool evict() { return loop.run(node.store->evict_one()).value(); }
  void restart(uint64_t evict_below_percent) {
    REQUIRE(loop.run(node.kv->fold()));
    node.stop();
    node.options.evict_below_percent = evict_below_percent;
    REQUIRE(node.start());
  }

  SimLoop loop;
  SimRng seed{1};
  BlockNode node{loop, seed, "a"};
};

}  // namespace

TEST_CASE("a block that is moved twice at once is counted once, and survives a power cut") {
  TieredNode t;
  REQUIRE(t.node.put_now(block(1, 0), kTierBodyBytes));
  EXPECT(!t.is_slow(1));
  const uint64_t live = t.node.store->index().live_bytes();
  std::vector<Task<Status>> both;
  for (int i = 0; i < 2; ++i)
    both.push_back(t.node.store->relocate(BlockNode::at(block(1, 0)), Tier::kSlow));
  REQUIRE(t.loop.run(together(std::move(both))));
  EXPECT(t.node.store->index().live_bytes() == live);
  EXPECT(t.node.store->slow_bytes() == live);
  while (t.loop.run(t.node.store->compact_one()).value()) continue;
  t.node.host.disk.crash();
  t.node.stop();
  REQUIRE(t.node.start());
  EXPECT(t.node.get_now(block(1, 0), 0, kTierBodyBytes).value().view() ==
         BlockNode::payload(block(1, 0), kTierBodyBytes));
}

TEST_CASE("a segment that coding has thinned is compacted for a small gain") {
  TieredNode t;
  for (uint8_t version = 1; version <= 4; ++version)
    REQUIRE(t.node.put_now(block(version, 0), 200 * kKiB));
  REQUIRE(t.node.put_now(block(5, 0), kTierBodyBytes));  // closes their segment
  SegmentStore& store = *t.node.store;
  const BlockKey freed = BlockNode::at(block(1, 0));
  const uint64_t segment = store.index().find(freed).value()->segment;
  REQUIRE(t.loop.run(store.forget({freed})));
  EXPECT(!t.loop.run(store.compact_one()).value());
  store.compaction().set_thinned(segment);
  EXPECT(t.loop.run(store.compact_one()).value());
  EXPECT(store.index().dead_bytes() == 0);
}

TEST_CASE(
    "a crowded fast disk gives up first what nobody read for longest, and keeps small bodies") {
  TieredNode t;
  REQUIRE(t.node.put_now(block(9, 0), 10 * kKiB));
  for (uint8_t version = 1; version <= 4; ++version) {
    REQUIRE(t.node.put_now(block(version, 0), kTierBodyBytes));
    EXPECT(!t.evict());
    t.loop.run_for(2h);
  }
  REQUIRE(t.node.get_now(block(1, 0), 0, 100));
  EXPECT(!t.evict());
  t.loop.run_for(2h);
  t.restart(101);  // so the disk is always crowded
  for (const uint8_t version : {2, 3, 1, 4}) {
    EXPECT(!t.is_slow(version));
    REQUIRE(t.evict());
    EXPECT(t.is_slow(version));
  }
  while (t.loop.run(t.node.store->compact_one()).value()) continue;
  EXPECT(!t.evict());
  EXPECT(!t.is_slow(9));
}
