#include "cluster/layout/slow_disks.h"

#include "base/core/codec.h"
#include "tests/sim/sim_net.h"
#include "tests/unit/test.h"

using namespace covey;

TEST_CASE("a slow disk extends deadlines only while a majority is connected") {
  SimLoop loop;
  SimNetwork net(loop, SimRng(1));
  SimPeers here(net, NodeId{{1}}), other(net, NodeId{{2}}, loop);
  auto layout = std::make_shared<LayoutState>();
  for (uint8_t n = 1; n <= 3; ++n) layout->current.members.emplace_back().id = NodeId{{n}};
  const SimTopology topology(here.self(), layout);
  SlowDisks disks(loop, here, topology, nullptr);
  PeerMessage news;
  Writer writer(news.head);
  writer.u32(2000), writer.u32(0);

  REQUIRE(topology.alive(other.self()));
  REQUIRE(loop.run(disks.serve(here.self(), news)));
  EXPECT_FALSE(disks.patient_until().has_value());
  other.up();
  REQUIRE(loop.run(disks.serve(here.self(), news)));
  EXPECT(disks.patient_until().has_value());
}
