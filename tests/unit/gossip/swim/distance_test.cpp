#include "tests/sim/gossip/gossip_net.h"
#include "tests/sim/sim_rng.h"
#include "tests/unit/test.h"

using namespace covey;
using namespace std::chrono_literals;

TEST_CASE("a distance ignores single slow probes, and follows a line that has changed") {
  DistanceMeter meter;
  for (Duration probe : {1ms, 90ms, 90ms, 1ms, 90ms, 90ms}) meter.add(probe);
  EXPECT(meter.value() == 0ms);
  meter.add(60ms);
  EXPECT(meter.value() == 60ms);
  for (Duration probe : {45ms, 85ms, 300ms, 300ms, 300ms, 300ms, 300ms}) meter.add(probe);
  EXPECT(meter.value() == 60ms);
  meter.add(200ms);
  EXPECT(meter.value() == 200ms);
  meter.add(1ms);
  EXPECT(meter.value() == 0ms);
}

TEST_CASE(
    "a node announces all its distances at once, and keeps them when it says something else") {
  GossipNet net(1);
  net.between_sites = true;
  for (int n = 0; n < 3; ++n) net.start(n);
  net.on_change = [](int, const MemberView& view) { EXPECT(view.meta.distances.size() != 1); };
  net.run(10s);
  MemberMeta meta = net.at(1).members()[1].meta;
  meta.distances.clear(), meta.free_bytes = 5;
  net.at(1).update_meta(meta);
  net.run(2s);
  for (const MemberView& view : net.at(0).members()) {
    EXPECT(view.meta.distances.size() == 2);
    for (const auto& [member, ms] : view.meta.distances) EXPECT((ms >= 40 && ms <= 100));
  }
}

TEST_CASE("an answer that has waited out an outage does not count as a round trip") {
  const SwimConfig config;
  LocalHealth health(8);
  SimRng rng(1);
  SwimMembers members(config, health, rng, {});
  SwimMembers::Member far;
  members.measured(far, 100ms);
  health.worsen(1);
  members.measured(far, 1900ms);
  EXPECT(far.rtt == 100ms);
  health.improve();
  members.measured(far, 900ms);
  EXPECT(far.rtt == 200ms);
}
