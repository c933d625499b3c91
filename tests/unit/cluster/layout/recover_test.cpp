// Members are lost for good, and with them the quorum: the others go on as another cluster.
#include "tests/unit/test.h"

#include "base/core/log.h"
#include "tests/unit/cluster/layout/fake_world.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

struct Quiet {
  Quiet() { set_log_level("off"); }
  ~Quiet() { set_log_level("info"); }
};

void grow(World& world, int nodes) {
  world.start(0, false);
  for (int n = 1; n < nodes; ++n) world.start(n, true);
  REQUIRE(world.run_until_settled(static_cast<size_t>(nodes)));
}

std::string why_not(World& world, int at, std::vector<std::string> lost) {
  auto plan = world.loop.run(world.at(at).recovery().plan(std::move(lost)));
  REQUIRE(plan);
  return plan->problems.empty() ? "" : plan->problems.front();
}

}  // namespace

TEST_CASE("a recovery is refused while anything else helps, and says what") {
  World world(31);
  grow(world, 3);
  EXPECT(why_not(world, 0, {"n1"}).find("n1 is responding") != std::string::npos);
  world.stop(2);
  EXPECT(why_not(world, 0, {"n2"}).find("covey node remove n2") != std::string::npos);
  world.stop(1);
  EXPECT(why_not(world, 0, {"n2"}).find("n1 is not responding") != std::string::npos);
  EXPECT(why_not(world, 0, {"n0", "n1", "n2"}).find("n0 is responding") != std::string::npos);
  EXPECT(world.loop.run(world.at(0).recovery().recover({"n2"})).is(ErrorCode::kConflict));
  EXPECT(world.loop.run(world.at(0).recovery().recover({"n7"})).is(ErrorCode::kNotFound));
  EXPECT(world.at(0).layout()->current.members.size() == 3);
  EXPECT(why_not(world, 0, {"n1", "n2"}).empty());
}

TEST_CASE("the last of three goes on, grows again, and those who were given up serve nothing") {
  Quiet quiet;
  World world(32);
  grow(world, 3);
  const ClusterId before = world.at(0).layout()->cluster;
  world.stop(1), world.stop(2);
  REQUIRE(world.loop.run(world.at(0).recovery().recover({"n1", "n2"})));
  auto state = world.at(0).layout();
  EXPECT(state->cluster != before);
  EXPECT(state->current.replicas(3) == std::vector<NodeId>{World::id(0)});

  // Together they are a majority of what there was.
  world.start(1, true), world.start(2, true);
  world.loop.run_for(30s);
  for (int n : {1, 2}) {
    EXPECT_FALSE(world.at(n).standing().retired().empty());
    EXPECT_FALSE(world.at(n).standing().refusal(World::id(3 - n)).empty());
    EXPECT(world.at(n).layout()->cluster == before);
  }
  EXPECT(world.at(0).standing().retired().empty());
  EXPECT_FALSE(world.at(0).standing().refusal(World::id(1)).empty());
  EXPECT(world.at(0).others().returned().size() == 2);
  EXPECT(*world.at(0).layout() == *state);

  // The boxes come back as new ones.
  for (int n : {1, 2}) world.stop(n), world.start(n + 5, true, "n" + std::to_string(n));
  REQUIRE(world.run_until_settled(3));
  EXPECT(world.at(6).layout()->cluster == state->cluster);
  EXPECT(world.at(0).others().returned().empty());
}

TEST_CASE("those who are left of five keep what any of them had, and share it anew") {
  Quiet quiet;
  for (uint64_t seed = 40; seed < 50; ++seed) {
    CAPTURE(seed);
    World world(seed);
    grow(world, 5);
    for (PartitionId p = 0; p < 256; ++p)
      for (int i = 0; i < 3; ++i)
        world.data(0).write(TableId::kBuckets, p, "row" + std::to_string(i));
    std::set<std::string> had;
    for (int n : {0, 3})
      for (const auto& [key, value] : world.kv(n).rows)
        if (key[0] == static_cast<char>(TableId::kBuckets)) had.insert(key);
    for (int n : {1, 2, 4}) world.stop(n);
    world.loss = 0.1;
    for (int i = 0; i < 10; ++i)
      (void)world.loop.run(world.at(i % 2 == 0 ? 0 : 3).recovery().recover({"n1", "n2", "n4"}));
    world.loss = 0;
    auto whole = [&] {
      return world.settled(2) && world.at(0).layout()->current.short_of_copies() == 0;
    };
    REQUIRE(world.loop.run_until(whole, 5min));
    for (int n : {0, 3})
      for (const std::string& key : had) EXPECT(world.kv(n).rows.contains(key));
  }
}

TEST_CASE("who agreed and then was away follows when it is back") {
  Quiet quiet;
  for (uint64_t cut_at = 1; cut_at <= 40; ++cut_at) {
    CAPTURE(cut_at);
    World world(60 + cut_at);
    grow(world, 5);
    for (int n : {1, 2, 4}) world.stop(n);
    uint64_t began = world.messages;
    world.on_message = [&](uint64_t message) {
      if (message == began + cut_at) world.cut_off.insert(3);
    };
    Status done = world.loop.run(world.at(0).recovery().recover({"n1", "n2", "n4"}));
    world.on_message = {};
    world.loop.run_for(10s);
    world.cut_off.erase(3);
    world.loop.run_for(10s);
    if (!done) done = world.loop.run(world.at(3).recovery().recover({"n1", "n2", "n4"}));
    // What the first attempt had begun may be what both have by now.
    if (!done) EXPECT(world.at(3).layout()->current.members.size() == 2);
    REQUIRE(world.run_until_settled(2));
    EXPECT(world.at(0).layout()->cluster == world.at(3).layout()->cluster);
  }
}
