// The rules of self-healing (docs/internals/adr/0040-self-healing.md).
#include "tests/unit/test.h"

#include "proto/protocol.h"
#include "store/merged/hint_rows.h"
#include "tests/unit/cluster/layout/fake_world.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::seconds kHealingDelay = 5min;

struct HealingWorld : World {
  HealingWorld() : World(40) {
    level = kSelfHealingLevel;
    self_healing.delay = kHealingDelay;
  }
  void form(int nodes) {
    for (int n = 0; n < nodes; ++n) start(n, n > 0);
    REQUIRE(run_until_settled(static_cast<size_t>(nodes)));
    put_row(0);  // an empty cluster would skip the moves
    loop.run_for(1min);
  }
  void evict(int n) {
    stop(n);
    REQUIRE(run_until_settled(running().size(), 2 * kHealingDelay));
    REQUIRE(at(running().front()).layout()->is_evicted(id(n)));
  }
  bool layout_stays_for(Duration span) {
    const int first = running().front();
    const uint32_t epoch = at(first).layout()->epoch;
    return !loop.run_until([&] { return at(first).layout()->epoch != epoch; }, span);
  }
  std::string obstacle() {
    const auto outages = at(0).self_healing().outages();
    return outages.empty() ? "no outage" : outages.front().obstacle;
  }
  Status remove(const std::string& name) {
    return loop.run(at(1).planner().apply({.remove = {name}}));
  }
};

}  // namespace

TEST_CASE("self-healing removes a dead node after the delay, and adds it when it returns") {
  HealingWorld world;
  world.form(4);
  world.stop(3);
  EXPECT(world.layout_stays_for(kHealingDelay - 20s));
  EXPECT(world.obstacle().empty());
  EXPECT(world.at(0).self_healing().outages().at(0).remaining < 20s);
  REQUIRE(world.run_until_settled(3));
  const LayoutState state = *world.at(0).layout();
  EXPECT(state.is_evicted(World::id(3)));
  EXPECT(decode_layout_state(encode_layout_state(state)) == state);
  world.start(3, true);
  REQUIRE(world.run_until_settled(4, 5min));
  EXPECT(world.at(0).layout()->evicted.empty());
  EXPECT(world.at(0).layout()->departed.empty());
}

TEST_CASE("self-healing is off by default, and a pause restarts the delay") {
  HealingWorld world;
  world.self_healing = {};
  world.form(4);
  world.stop(3);
  EXPECT(world.layout_stays_for(2 * kHealingDelay));
  world.self_healing = {.delay = kHealingDelay, .paused = true};
  EXPECT(world.layout_stays_for(2 * kHealingDelay));
  world.self_healing.paused = false;
  EXPECT(world.layout_stays_for(kHealingDelay - 1s));
  EXPECT(world.run_until_settled(3));
}

TEST_CASE("self-healing honours a pause that the leader has missed") {
  HealingWorld world;
  world.form(4);
  world.stale_self_healing[0] = world.self_healing;
  world.self_healing.paused = true;
  world.stop(3);
  EXPECT(world.layout_stays_for(2 * kHealingDelay));
}

TEST_CASE("self-healing does not add up short outages") {
  HealingWorld world;
  world.form(4);
  for (int outage = 0; outage < 3; ++outage) {
    world.stop(3);
    EXPECT(world.layout_stays_for(kHealingDelay / 2));
    world.start(3, true);
    world.loop.run_for(5s);
  }
}

TEST_CASE("self-healing does not count the time in which several nodes are offline") {
  HealingWorld world;
  world.form(5);
  world.stop(1), world.stop(4);  // the nodes of one zone
  EXPECT(world.layout_stays_for(2 * kHealingDelay));
  EXPECT(world.obstacle() == "more than one node is offline");
  world.start(1, true);
  EXPECT(world.layout_stays_for(kHealingDelay / 2));
  EXPECT(world.run_until_settled(4, kHealingDelay));
}

TEST_CASE("self-healing also removes the leader") {
  HealingWorld world;
  world.form(4);
  world.evict(0);
}

TEST_CASE("self-healing needs enough nodes and enough space") {
  HealingWorld world;
  std::string expected;
  SUBCASE("three nodes") {
    world.form(3);
    expected = "2 copies instead of 3";
  }
  SUBCASE("a full node") {
    world.form(4);
    for (PartitionId p = 0; p < kPartitionsDefault; ++p) world.heavy.insert(p);
    expected = "does not have enough free space";
  }
  world.stop(2);
  world.loop.run_for(10s);
  EXPECT(world.obstacle().find(expected) != std::string::npos);
  EXPECT(world.layout_stays_for(2 * kHealingDelay));
}

TEST_CASE("self-healing keeps a node that responds to RPC requests") {
  HealingWorld world;
  world.form(4);
  world.hide(3);
  EXPECT(world.layout_stays_for(2 * kHealingDelay));
  EXPECT(world.obstacle().find("still responds to RPC") != std::string::npos);
}

TEST_CASE("self-healing reverts its change if the node returns meanwhile") {
  HealingWorld world;
  world.form(4);
  world.block_errors[1] = ErrorCode::kIo;  // so the change cannot complete
  world.stop(3);
  REQUIRE(world.loop.run_until([&] { return world.at(0).layout()->joint(); }, 2 * kHealingDelay));
  world.start(3, true);
  REQUIRE(world.run_until_settled(4));
  EXPECT(world.at(0).layout()->evicted.empty());
  EXPECT(world.at(0).layout()->departed.empty());
}

TEST_CASE("self-healing waits for the whole delay after an operator reverts its change") {
  HealingWorld world;
  world.form(4);
  world.block_errors[1] = ErrorCode::kIo;
  world.stop(3);
  REQUIRE(world.loop.run_until([&] { return world.at(0).layout()->joint(); }, 2 * kHealingDelay));
  world.loop.run_for(5s);
  REQUIRE(world.loop.run(world.at(0).leader().revert()));
  EXPECT(world.layout_stays_for(kHealingDelay - 5s));
}

TEST_CASE("self-healing adds a node only after it has delivered its writes") {
  HealingWorld world;
  world.form(4);
  world.evict(3);
  const std::string hint = hint_key({TableId::kAvailableHeads, 7, "key"});
  world.kv(3).rows[hint] = "write";
  world.start(3, true);
  EXPECT(world.layout_stays_for(kHealingDelay));
  EXPECT(world.at(0).self_healing().obstacle_of(World::id(3)) == "it is handing over its data");
  world.kv(3).rows.erase(hint);
  EXPECT(world.run_until_settled(4, 5min));
}

TEST_CASE("self-healing never adds a node that an operator has removed") {
  HealingWorld world;
  world.form(4);
  SUBCASE("before the delay has passed") { world.stop(3); }
  SUBCASE("after self-healing has removed it") { world.evict(3); }
  REQUIRE(world.remove("n3"));
  REQUIRE(world.run_until_settled(3));
  world.start(3, true);
  EXPECT(world.layout_stays_for(2 * kHealingDelay));
  EXPECT(world.loop.run(world.at(0).planner().apply({.add = {"n3"}, .automatic = true}))
             .is(ErrorCode::kConflict));
}

TEST_CASE("self-healing forgets a node whose name a new member has taken") {
  HealingWorld world;
  world.form(4);
  world.evict(3);
  world.start(9, true, "n3");
  REQUIRE(world.run_until_settled(4));
  EXPECT(world.at(0).layout()->evicted.empty());
}
