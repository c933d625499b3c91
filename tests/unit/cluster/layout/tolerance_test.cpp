// Changes of the number of failures that a cluster tolerates.
#include "tests/unit/test.h"

#include "gossip/ring/columns.h"
#include "proto/protocol.h"
#include "tests/unit/cluster/layout/fake_world.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

struct TolerantWorld : World {
  explicit TolerantWorld(uint32_t known = kToleranceLevel) : World(42) { level = known; }
  void form(int nodes) {
    for (int n = 0; n < nodes; ++n) start(n, n > 0);
    REQUIRE(run_until_settled(static_cast<size_t>(nodes)));
    put_row(0);  // an empty cluster would skip the moves
    loop.run_for(1min);
  }
  // Why it is refused; empty: the change has ended.
  std::string apply(LayoutEdit edit) {
    edit.accepted = true;
    const Status done = loop.run(at(1).planner().apply(std::move(edit)));
    loop.run_for(10min);
    return done ? "" : done.error().message;
  }
  const Layout& layout() { return at(0).layout()->current; }
};

}  // namespace

TEST_CASE("a tolerance that the cluster cannot support is refused with the reason") {
  TolerantWorld old(kToleranceLevel - 1), four, crowded, full;
  old.form(5);
  EXPECT(old.apply({.tolerance = 2}).contains("after all nodes are upgraded"));
  four.form(4);
  EXPECT(four.apply({.tolerance = 2}).contains("requires five data nodes"));
  EXPECT(four.apply({.tolerance = 3}).contains("either 1 or 2"));
  crowded.zone_and_capacity[4] = {"z0", kGiB};
  crowded.form(5);
  EXPECT(crowded.apply({.tolerance = 2}).contains("one zone would hold three"));
  full.form(5);
  for (PartitionId p = 1; p < 60; ++p) full.heavy.insert(p);
  EXPECT(full.apply({.tolerance = 2}).contains("does not have enough free space"));
  EXPECT(full.layout().tolerance == 1);
}

TEST_CASE("the fifth node is removed only together with the tolerance") {
  TolerantWorld world;
  world.self_healing.delay = 5min;
  world.form(5);
  REQUIRE(world.apply({.tolerance = 2}).empty());
  EXPECT((world.layout().tolerance == 2 && world.layout().replicas(9).size() == 5));
  world.stop(4);
  EXPECT(world.apply({.remove = {"n4"}}).contains("--tolerate 1"));
  EXPECT(world.at(0).self_healing().outages().at(0).obstacle.contains("five data nodes"));
  EXPECT(world.apply({.remove = {"n4"}, .tolerance = 1}).empty());
  EXPECT((world.layout().members.size() == 4 && world.layout().copies == 3));
}

TEST_CASE("five replicas stay until nothing is coded 3+2") {
  TolerantWorld world;
  world.wants_columns = true;
  world.form(5);
  REQUIRE(world.apply({.tolerance = 2}).empty());
  world.has_wide_stripes = true;
  REQUIRE(world.apply({.tolerance = 1}).empty());
  EXPECT((world.layout().tolerance == 1 && world.layout().copies == 5));
  world.auto_layout = false;
  world.stop(0);
  world.has_wide_stripes = false;  // as far as the others know
  world.loop.run_for(10min);
  world.start(0, true);
  EXPECT(world.layout().copies == 5);
  EXPECT(world.loop.run_until([&] { return world.layout().copies == 3; }, 10min));
}

TEST_CASE("a conversion needs space for its growth, not for full copies") {
  std::vector<Member> members;
  for (int n = 0; n < 5; ++n) members.push_back({World::id(n), "n" + std::to_string(n), "z", kGiB});
  LayoutState joint{.current = assign_layout(nullptr, members, 5).value()};
  joint.next = assign_layout(&joint.current, members, 5, 2, kCopiesMax).value();
  joint.next->tolerance = 2;
  number_columns(Layout(), joint.current), number_columns(joint.current, *joint.next);
  SizesByNode sizes;
  for (const Member& member : members)
    for (PartitionId p = 0; p < 5; ++p)
      sizes[member.id].push_back(joint.current.tenure(p, member.id)
                                     ? PartitionSize{401, 401, 1, 800, 400}
                                     : PartitionSize());
  for (const auto& [id, node] : planned_moves(joint, sizes)) {
    EXPECT(node.in_bytes == 5 * 300 + 2);
    EXPECT((node.missing_bytes() >= 2 * 300 - 3 * 100 + 2 && node.missing_bytes() <= 2 * 300 + 2));
  }
}
