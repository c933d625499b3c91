// Nodes that lost each other's addresses call for each other.
#include "gossip/swim/swim.h"

#include "tests/unit/test.h"

#include "tests/sim/gossip/gossip_net.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

constexpr int kElsewhere = 50;  // where the new addresses begin

GossipNet cluster(uint64_t seed, int nodes) {
  GossipNet net(seed);
  for (int n = 0; n < nodes; ++n) net.start(n), net.join(n, nodes);
  net.run(30s);
  REQUIRE(net.found(static_cast<size_t>(nodes)));
  REQUIRE(net.calls == 0);
  return net;
}

void move_all(GossipNet& net, int nodes) {
  for (int n = 0; n < nodes; ++n) net.move(n, kElsewhere + n);
}

}  // namespace

TEST_CASE("nodes that run on while all of them get new addresses find each other") {
  for (uint64_t seed = 1; seed <= 20; ++seed)
    for (int nodes : {2, 3, 5}) {
      GossipNet net = cluster(seed, nodes);
      move_all(net, nodes);
      net.run(60s);
      EXPECT(net.found(static_cast<size_t>(nodes)));
    }
}

TEST_CASE("nodes that start at new addresses find each other within seconds") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    GossipNet net = cluster(seed, 3);
    for (int n = 0; n < 3; ++n) net.stop(n);
    move_all(net, 3);
    for (int n = 0; n < 3; ++n) net.start(n, 2), net.join(n, 3);
    net.run(10s);
    EXPECT(net.found(3));
  }
}

TEST_CASE("nodes whose addresses were dealt anew find each other") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    GossipNet net = cluster(seed, 3);
    for (int n = 0; n < 3; ++n) net.move(n, (n + 1) % 3);
    net.run(120s);
    EXPECT(net.found(3));
  }
}

TEST_CASE("a node that moves alone is found without a call") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    GossipNet net = cluster(seed, 5);
    net.move(3, kElsewhere);
    net.run(60s);
    EXPECT(net.found(5));
    EXPECT(net.calls == 0);
  }
}

TEST_CASE("one node that calls brings all together: older releases answer, but do not call") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    GossipNet net = cluster(seed, 5);
    net.in_earshot = [](int from, int) { return from == 4; };
    move_all(net, 5);
    net.run(120s);
    EXPECT(net.found(5));
  }
}

TEST_CASE("a box that gets its new address an hour after the others finds them") {
  GossipNet net = cluster(1, 3);
  net.in_earshot = [&net](int from, int to) {
    return (net.home(from) < kElsewhere) == (net.home(to) < kElsewhere);
  };
  net.cut = [&net](int from, int to) { return !net.in_earshot(from, to); };
  net.move(0, kElsewhere);
  net.run(1200s);
  net.move(1, kElsewhere + 1);
  net.run(2400s);
  net.move(2, kElsewhere + 2);
  net.run(90s);
  EXPECT(net.found(3));
}

TEST_CASE("where calls do not get through, one address of another node is enough") {
  GossipNet net = cluster(1, 3);
  net.in_earshot = [](int, int) { return false; };
  move_all(net, 3);
  net.run(600s);
  REQUIRE(net.state(0, 1) == MemberState::kDead);
  for (int n : {1, 2}) net.at(n).set_seeds({GossipNet::address(kElsewhere)});
  net.run(15s);
  EXPECT(net.found(3));
}

TEST_CASE("calls become rare, and end when a majority is heard") {
  GossipNet net = cluster(1, 3);
  net.stop(1), net.stop(2);
  net.run(3600s);
  EXPECT(net.calls > 50);
  EXPECT(net.calls < 75);
  net.start(1, 2), net.join(1, 3);
  net.run(30s);
  uint64_t until_then = net.calls;
  net.run(3600s);
  EXPECT(net.calls == until_then);
}

TEST_CASE("a node that has not joined yet calls only while its seeds are silent") {
  GossipNet net(1);
  net.start(0), net.start(1);
  net.run(60s);
  REQUIRE(net.converged(2));
  EXPECT(net.calls == 0);
  net.start_as(5, 5, kElsewhere);
  net.at(5).set_seeds({GossipNet::address(kElsewhere + 1)});
  net.run(10s);
  EXPECT(net.converged(3));
}

TEST_CASE("a node without seeds and without a cluster calls for nobody") {
  GossipNet net(1);
  net.start(0);
  net.at(0).set_seeds({});
  net.run(600s);
  net.join(0, 1);  // it founded one
  net.run(600s);
  EXPECT(net.calls == 0);
}
