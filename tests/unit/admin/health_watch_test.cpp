// How often a distant node is asked for its numbers, and what may be said from old ones.
#include "admin/health_watch.h"

#include "tests/sim/sim_net.h"
#include "tests/unit/test.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

struct TellingNode final : PeerHandler {
  TellingNode(SimLoop& clock, SimNetwork& net, uint8_t number)
      : loop(clock), id{{number}}, peers(net, id) {
    peers.serve(PeerService::kAdmin, *this);
  }
  Task<Result<PeerMessage>> serve(NodeId, PeerMessage message) override {
    ++asked;
    message.head =
        "{" + numbers + "\"clock_ms\":" + std::to_string(loop.wall_now().ms + ms_of(ahead)) + "}";
    co_return message;
  }
  SimLoop& loop;
  NodeId id;
  SimPeers peers;
  Duration ahead{0};
  std::string numbers;
  int asked = 0;
};

struct WatchedSites {
  WatchedSites() {
    topology.distant = true;
    watch.serve(sizes, {.available = [this] { return available; }});
  }
  std::shared_ptr<LayoutState> layout() const {
    auto state = std::make_shared<LayoutState>();
    for (const NodeId& id : {here.id, far.id}) state->current.members.emplace_back().id = id;
    state->current.copies = 2, state->current.assignment = {{0, 1}};
    return state;
  }
  std::vector<NodeView> gossip() const {
    std::vector<NodeView> nodes(2);
    nodes[0].id = here.id, nodes[1].id = far.id;
    nodes[0].state = nodes[1].state = "alive";
    return nodes;
  }
  void look_for(Duration time, bool with_commands = false) {
    for (const TimePoint end = loop.after(time); loop.now() < end; loop.run_for(5s)) {
      if (with_commands) loop.run(view.collect());
      REQUIRE(loop.run(watch.look()));
    }
  }

  SimLoop loop;
  SimNetwork net{loop, SimRng(1)};
  TellingNode here{loop, net, 1}, far{loop, net, 2};
  SimTopology topology{here.id, layout()};
  ClusterClock clock{loop};
  ClusterView view{clock, here.peers, topology, [this] { return gossip(); }};
  SizeBook sizes{loop, nullptr};
  std::vector<BucketRef> available;
  HealthWatch watch{clock, topology, view, [] { return std::string(); }};
};

}  // namespace

TEST_CASE_FIXTURE(WatchedSites, "a distant node that is well is asked once a minute") {
  look_for(600s);
  EXPECT(far.asked >= 10);
  EXPECT(far.asked <= 11);
}

TEST_CASE_FIXTURE(WatchedSites, "a distant node that has lost its connection is not recalled") {
  look_for(10s);
  REQUIRE(loop.run(view.collect(true))[1].recalled);
  far.peers.down();
  EXPECT(loop.run(view.collect(true))[1].silent);
}

TEST_CASE_FIXTURE(WatchedSites, "clocks are compared while a console asks all the time") {
  look_for(10s, true);
  REQUIRE(clock.state().apart.empty());
  far.ahead = 1h;
  look_for(70s, true);
  EXPECT((!clock.state().apart.empty() || clock.state().behind != Duration::zero()));
}

TEST_CASE_FIXTURE(WatchedSites, "a report from before a node received a partition is no evidence") {
  const auto changed = layout();
  changed->epoch = 3, changed->current.since = {{0, 2}};
  topology.adopt(changed);
  here.numbers = far.numbers = "\"layout_epoch\":2,";
  look_for(10s);
  EXPECT_FALSE(watch.last().healthy);
  far.numbers = "\"layout_epoch\":3,";
  look_for(10s);
  EXPECT(watch.last().healthy);
}

TEST_CASE_FIXTURE(WatchedSites, "a verdict expires if it is not renewed") {
  look_for(10s);
  REQUIRE(watch.last().healthy);
  EXPECT(loop.run(watch.answer("read", false)).status == 200);
  loop.run_for(61s);
  EXPECT_FALSE(watch.last().healthy);
  for (const char* check : {"read", "write", "member"})
    EXPECT(loop.run(watch.answer(check, false)).status == 503);
  EXPECT(loop.run(watch.answer("live", false)).status == 200);
  look_for(5s);
  EXPECT(watch.last().healthy);
}

TEST_CASE_FIXTURE(WatchedSites, "a verdict on a departure knows of a new available bucket") {
  far.numbers = "\"copies_owed\":1,";
  EXPECT_FALSE(loop.run(watch.departure_of(far.id)).has_only_copy);
  BucketState bucket;
  bucket.space.available = true;
  available.push_back(std::make_shared<const BucketState>(bucket));
  EXPECT(loop.run(watch.departure_of(far.id)).has_only_copy);
}
