// Two data nodes and an arbiter on the simulated network.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/core/limits.h"
#include "base/core/result.h"
#include "gossip/ring/layout.h"
#include "store/block/write_pace.h"
#include "store/meta/kv.h"
#include "store/meta/refused.h"
#include "store/sync/block_repair.h"
#include "tests/unit/store/block/block_cluster.h"
#include "tests/unit/store/block/block_node.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

constexpr size_t kArbiter = 2;

// Members 0 and 1 keep the data. Member 3 is a spare.
struct ArbiterCluster : BlockCluster {
  ArbiterCluster() : BlockCluster(1, 4) {
    members[kArbiter].arbiter = true;
    adopt(state(1, {0, 1, 2}));
  }
  void adopt(const std::shared_ptr<const LayoutState>& layout) {
    for (BlockMember& member : nodes) member.topology.adopt(layout);
  }
  BlockRepair repair_at(size_t at) {
    return {nodes[at].node.host.runtime(), *nodes[at].node.kv, nodes[at].topology,
            *nodes[at].service};
  }
  Status hand_over() {
    BlockRepair repair = repair_at(kArbiter);
    return loop.run(repair.purge(kHome, loop.after(std::chrono::seconds(60))));
  }
  // The block goes to member 0 and the arbiter.
  void write_during_outage(const BlockId& id) {
    nodes[1].stop();
    REQUIRE(put(0, id));
    REQUIRE(holds(kArbiter, id));
  }
};

}  // namespace

TEST_CASE("an arbiter gets no block while both data nodes answer, and none is owed to it") {
  ArbiterCluster cluster;
  for (uint32_t at = 0; at < 4; ++at) REQUIRE(cluster.put(at, block(1, at)));
  cluster.loop.run_for(std::chrono::seconds(60));
  EXPECT(cluster.nodes[kArbiter].service->usage().used_bytes == 0);
  for (const size_t at : {0, 1}) EXPECT(cluster.nodes[at].service->usage().copies_owed == 0);
  EXPECT(cluster.get(kArbiter, block(1, 0)));
  cluster.loop.run_for(std::chrono::seconds(10));
  EXPECT_FALSE(cluster.holds(kArbiter, block(1, 0)));  // a read is no reason to keep it
}

TEST_CASE("an arbiter keeps a block until both data nodes have it") {
  ArbiterCluster cluster;
  cluster.write_during_outage(block(1, 0));
  EXPECT_FALSE(cluster.hand_over());
  EXPECT(cluster.holds(kArbiter, block(1, 0)));
  cluster.nodes[1].start();
  REQUIRE(cluster.hand_over());
  EXPECT(cluster.holds(1, block(1, 0)));
  EXPECT_FALSE(cluster.holds(kArbiter, block(1, 0)));
}

TEST_CASE("a data node's copy that has rotted is replaced before the arbiter drops its own") {
  ArbiterCluster cluster;
  cluster.write_during_outage(block(1, 0));
  SimDisk& disk = cluster.nodes[0].node.host.disk;
  const std::vector<std::string> files = cluster.loop.run(disk.list("/data/segments")).value();
  for (const std::string& file : files) disk.flip_bit("/data/segments/" + file, 5000, 3);
  cluster.nodes[1].start();
  for (int tries = 0; tries < 3 && !cluster.hand_over(); ++tries)
    cluster.loop.run_for(std::chrono::seconds(2));
  EXPECT_FALSE(cluster.holds(kArbiter, block(1, 0)));
  EXPECT(cluster.nodes[0].service->usage().quarantined == 1);
  cluster.nodes[1].stop();
  EXPECT(cluster.get(0, block(1, 0)));
}

TEST_CASE("a refusal that may be taken back does not replace a copy on a data node") {
  ArbiterCluster cluster;
  cluster.write_during_outage(block(1, 0));
  cluster.nodes[1].start();
  WriteBatch batch;
  batch.put(refused_store_key(block(1, 0).version), "until a judge says more");
  REQUIRE(cluster.loop.run(cluster.nodes[1].node.kv->write(std::move(batch))));
  SUBCASE("the node takes the block") {
    EXPECT(cluster.hand_over());
    EXPECT(cluster.holds(1, block(1, 0)));
  }
  SUBCASE("the node cannot store it") {
    cluster.nodes[1].node.host.disk.faults.capacity_bytes = 0;
    EXPECT_FALSE(cluster.hand_over());
    EXPECT(cluster.holds(kArbiter, block(1, 0)));
  }
}

TEST_CASE("a new data node is not complete by the arbiter's list alone") {
  ArbiterCluster cluster;
  REQUIRE(cluster.put(0, block(1, 0)));
  auto joint = std::make_shared<LayoutState>(*cluster.state(2, {0, 1, 2}, {0, 3, 2}));
  cluster.adopt(joint);
  for (const size_t at : {0, 1}) cluster.nodes[at].stop();
  BlockRepair repair = cluster.repair_at(3);
  const auto catch_up = [&] {
    return cluster.loop.run(repair.catch_up(kHome, cluster.loop.after(std::chrono::seconds(60))));
  };
  EXPECT(catch_up().is(ErrorCode::kUnavailable));
  cluster.nodes[0].start();
  EXPECT(catch_up());
  EXPECT(cluster.holds(3, block(1, 0)));
}

TEST_CASE("an arbiter does not fill up while a dead data node is replaced") {
  ArbiterCluster cluster;
  auto joint = std::make_shared<LayoutState>(*cluster.state(2, {0, 1, 2}, {0, 3, 2}));
  cluster.adopt(joint);
  cluster.write_during_outage(block(1, 0));
  cluster.nodes[kArbiter].topology.dead.insert(cluster.members[1].id);
  EXPECT_FALSE(cluster.hand_over());  // it only moves out, and may be back in a moment
  joint->departed.push_back(cluster.members[1].id);
  EXPECT(cluster.hand_over());
  EXPECT((cluster.holds(0, block(1, 0)) && cluster.holds(3, block(1, 0))));
}

TEST_CASE("an arbiter leaves an eighth of its disk to rows") {
  SimLoop loop;
  SimRng seed(1);
  BlockNode node(loop, seed, "arbiter");
  node.options.is_arbiter = true;
  node.host.disk.faults.capacity_bytes = 32 * kMiB;
  REQUIRE(node.start());
  Status put;
  for (uint32_t index = 0; put; ++index) put = node.put_now(block(1, index), 200'000);
  EXPECT(put.is(ErrorCode::kNoSpace));
  const uint64_t free_bytes = loop.run(node.host.disk.space("/data"))->free_bytes;
  EXPECT((free_bytes >= 4 * kMiB && free_bytes < 6 * kMiB));
  node.stop();
}

TEST_CASE("the pace of writes is the mean of the last day") {
  using std::chrono::hours;
  const TimePoint start{1000};
  WritePace pace(start);
  pace.add(start, 2400);
  EXPECT(pace.bytes_per_hour(start + std::chrono::minutes(1)) == 2400);
  EXPECT(pace.bytes_per_hour(start + hours(24)) == 100);
  EXPECT(pace.bytes_per_hour(start + hours(26)) == 0);
}
