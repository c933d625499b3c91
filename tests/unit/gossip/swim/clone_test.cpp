#include "gossip/swim/swim.h"

#include "tests/unit/test.h"

#include "tests/sim/gossip/gossip_net.h"

using namespace covey;

namespace {

// A process with the id of node 0, whose seed is node 0.
struct ClonedProcess {
  explicit ClonedProcess(int n) : number(n), rng(static_cast<uint64_t>(n)), swim(options(n), rng) {}

  static SwimOptions options(int n) {
    SwimOptions options;
    options.self = GossipNet::id(0);
    options.meta.name = "n" + std::to_string(n);
    options.meta.gossip = GossipNet::address(n);
    options.seeds = {GossipNet::address(0)};
    return options;
  }
  // Delivers the datagrams to `peer`, and the replies in turn.
  void send(TimePoint now, const SwimEffects& effects, ClonedProcess& peer) {
    for (const SwimEffects::Datagram& datagram : effects.send) {
      sent.push_back(datagram.plain);
      peer.send(now, peer.receive(now, number, datagram.plain), *this);
    }
  }
  SwimEffects receive(TimePoint now, int from, const std::string& plain) {
    return swim.receive(now, GossipNet::id(0), GossipNet::address(from), plain);
  }
  std::string clone() const { return swim.members().front().clone; }

  int number;
  SeededRng rng;
  Swim swim;
  std::vector<std::string> sent;
};

}  // namespace

TEST_CASE("clones report each other, and replayed datagrams of a stopped clone report nothing") {
  ClonedProcess original(0);
  ClonedProcess copy(1);
  TimePoint now = TimePoint() + std::chrono::hours(1);
  copy.send(now, copy.swim.tick(now), original);
  EXPECT(original.clone() == "n1 at 10.0.0.2:3901");
  EXPECT(copy.clone() == "n0 at 10.0.0.1:3901");

  now = now + std::chrono::minutes(1);
  original.swim.tick(now);
  for (const std::string& plain : copy.sent) original.receive(now, 1, plain);
  EXPECT(original.clone().empty());
}
