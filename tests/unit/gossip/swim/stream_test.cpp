// Gossip where UDP does not pass, and on lines that may be metered.
#include "gossip/swim/swim.h"

#include "gossip/swim/seal.h"
#include "tests/sim/gossip/gossip_net.h"
#include "tests/unit/test.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

GossipNet three_with_streams() {
  GossipNet net(5);
  net.has_streams = net.between_sites = true;
  for (int n = 0; n < 3; ++n) net.start(n), net.join(n, 3);
  net.run(60s);
  REQUIRE(net.converged(3));
  return net;
}

MemberMeta meta_seen_by(GossipNet& net, int at, int of) {
  for (const MemberView& view : net.at(at).members())
    if (view.id == GossipNet::id(of)) return view.meta;
  return {};
}

}  // namespace

TEST_CASE("news reaches a member over its stream while UDP is dropped, and UDP is taken up again") {
  GossipNet net = three_with_streams();
  net.cut = [](int from, int to) { return from == 2 || to == 2; };
  net.run(90s);
  MemberMeta meta = meta_seen_by(net, 0, 0);
  meta.free_bytes = 77;
  net.at(0).update_meta(meta);
  net.run(5s);
  EXPECT(meta_seen_by(net, 2, 0).free_bytes == 77);
  EXPECT(meta_seen_by(net, 2, 0).gossip == GossipNet::address(0));
  net.run(1h);
  EXPECT(net.deaths == 0);
  net.cut = [](int, int) { return false; };
  net.run(kGossipByStreamFor + 60s);
  const uint64_t before = net.stream_datagrams;
  net.run(10min);
  EXPECT(net.stream_datagrams == before);
}

TEST_CASE("a seed that never answers is seldom tried while all distant members are alive") {
  GossipNet net = three_with_streams();
  net.at(0).set_seeds({GossipNet::address(40)});
  net.run(1h);
  EXPECT(net.stray_datagrams > 0);
  EXPECT(net.stray_datagrams < 30);
  net.stop(2);
  net.run(10min);
  EXPECT(net.stray_datagrams > 100);
}

TEST_CASE("the longest update fits a datagram, and keeps its hosts") {
  MemberUpdate update{.state = MemberState::kSuspect};
  MemberMeta& meta = update.meta;
  const Address longest{"2001:db8:1111:2222:3333:4444:5555:6666", 1};
  meta.name = meta.zone = std::string(63, 'n'), meta.version = "10.10.10-rc.10";
  meta.gossip = meta.rpc = meta.s3 = longest;
  for (uint32_t i = 0; i < kDistancesMax; ++i) meta.distances[i] = 1;
  meta.hosts.assign(kMemberHostsMax / 2, std::string(kMemberHostBytesMax, 'h'));
  meta.hosts.resize(kMemberHostsMax, longest.host);
  const std::string bytes = encode_gossip({.address = longest}, {encode_update(update)});
  EXPECT(bytes.size() + kSealOverheadBytes <= kGossipDatagramBytesMax);
  EXPECT(decode_gossip(bytes).value().updates.at(0).meta == meta);
}

TEST_CASE(
    "a box with both families is known by its IPv4 address, and keeps hosts that an earlier "
    "release left out") {
  SeededRng rng(1);
  Swim swim({.self = GossipNet::id(0)}, rng);
  MemberUpdate update{.id = GossipNet::id(1), .incarnation = 1};
  auto hear = [&](int sender) {
    swim.receive({}, GossipNet::id(sender), {"2001:db8::7", 3901},
                 encode_gossip({}, {encode_update(update)}));
    return swim.members().at(1).meta;
  };
  update.meta.hosts = {"covey.example.net", "192.168.1.7", "2001:db8::7"};
  EXPECT(hear(1).rpc.host == "192.168.1.7");
  ++update.incarnation;
  const auto hosts = std::exchange(update.meta.hosts, {});
  EXPECT(hear(2).hosts.empty());
  update.meta.hosts = hosts;
  EXPECT(hear(1).hosts == hosts);
}
