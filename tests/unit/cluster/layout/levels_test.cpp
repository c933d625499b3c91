// Releases side by side (docs/internals/adr/0012-levels.md).
#include "tests/unit/test.h"

#include "gossip/ring/topology.h"
#include "proto/protocol.h"
#include "tests/unit/cluster/layout/fake_world.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

// Restarts a node as a release that knows this level.
Cluster& install(World& world, int node, uint32_t level) {
  world.stop(node);
  world.level = level;
  return world.start(node, node > 0);
}

}  // namespace

TEST_CASE("the level rises when every member has run the new release for a while") {
  World world(41);
  world.start(0, false), world.start(1, true), world.start(2, true);
  REQUIRE(world.run_until_settled(3));
  install(world, 0, 2), install(world, 1, 2);
  world.loop.run_for(2 * kLevelPause);
  EXPECT(world.at(0).layout()->level == 1);  // the third could not follow
  install(world, 2, 2);
  world.loop.run_for(kLevelPause / 2);
  install(world, 2, 1);  // it goes back, and nothing keeps it from that
  world.loop.run_for(2 * kLevelPause);
  EXPECT(world.at(0).layout()->level == 1);
  install(world, 2, 2);
  world.loop.run_for(2 * kLevelPause);
  REQUIRE(world.settled(3));
  EXPECT(world.at(2).layout()->level == 2);
}

TEST_CASE("an older release takes no part in a cluster that has gone on") {
  World world(42);
  world.level = 2;
  world.start(0, false), world.start(1, true), world.start(2, true);
  REQUIRE(world.run_until_settled(3));
  EXPECT(world.at(1).layout()->level == 2);
  world.level = 1;
  Cluster& old = world.start(3, true);
  world.loop.run_for(1min);
  EXPECT(old.layout() == nullptr);
  EXPECT(old.standing().waits().find("supports only level 1") != std::string::npos);
  EXPECT(world.at(0).layout()->current.members.size() == 3);
  install(world, 3, 2);
  EXPECT(world.run_until_settled(4));
}

TEST_CASE("an upgraded cluster of five keeps its buckets on all of them, at the level for it") {
  World world(43);
  world.level = kBucketCopiesLevel - 1;
  world.start(0, false);
  for (int n = 1; n < 5; ++n) world.start(n, true);
  REQUIRE(world.run_until_settled(5));
  const PartitionId buckets = buckets_partition(world.at(0).layout()->current.partitions());
  for (int n = 0; n < 5; ++n) {
    EXPECT(world.at(0).layout()->current.replicas(buckets).size() == kCopiesDefault);
    install(world, n, kBucketCopiesLevel);
  }
  auto widened = [&] {
    return world.settled(5) && world.at(0).layout()->current.replicas(buckets).size() == 5;
  };
  EXPECT(world.loop.run_until(widened, 2 * kLevelPause));
  // And nothing is changed again.
  const uint32_t epoch = world.at(0).layout()->epoch;
  world.loop.run_for(5min);
  EXPECT(world.at(0).layout()->epoch == epoch);
}
