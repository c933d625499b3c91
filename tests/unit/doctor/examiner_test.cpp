#include "doctor/examiner.h"

#include "report/json.h"
#include "tests/sim/sim_host.h"
#include "tests/unit/test.h"

namespace covey {
namespace {

constexpr NodeId kNew{}, kOld{{1}};

// One of the two runs v0.2.0, whose service kills a node that examines itself. Its clock is wrong.
struct TwoNodes : Peers {
  explicit TwoNodes(Clock& clock) : clock(clock) {}
  NodeId self() const override { return kNew; }
  Task<Result<PeerMessage>> call(NodeId to, PeerService, PeerMessage request, TimePoint) override {
    PeerMessage answer;
    Json json{{"version", "0.2.0"}};
    if (to == kOld && request.head == "examine") killed = true;
    if (to == kOld) json["clock_ms"] = clock.wall_now().ms - 60'000;
    if (to == kNew) json["now_ms"] = clock.wall_now().ms;
    answer.head = json.dump();
    co_return answer;
  }
  uint64_t connection(NodeId) const override { return 1; }
  void tell(NodeId, PeerService, std::string) override {}
  void serve(PeerService, PeerHandler&) override {}

  Clock& clock;
  bool killed = false;
};

TEST_CASE("a node of v0.2.0 survives the doctor, and its clock is looked at") {
  SimLoop loop;
  loop.jump_wall(std::chrono::hours(1));  // it starts at the earliest possible time
  SimRng seed{7};
  SimHost host(loop, seed, "node");
  TwoNodes peers(loop);
  Examiner::Sources sources;
  sources.nodes = [] {
    std::vector<NodeView> nodes(2);
    nodes[0].id = kNew, nodes[0].name = "new", nodes[0].state = "alive";
    nodes[1].id = kOld, nodes[1].name = "old", nodes[1].state = "alive";
    return nodes;
  };
  sources.own_clock = [&loop] { return loop.wall_now(); };
  AdminRegistry admin;
  Examiner examiner(admin, host.runtime(), peers, std::move(sources));
  std::string bad;
  for (const Finding& one : findings_from(loop.run(examiner.collect())->findings))
    if (one.verdict == Finding::Verdict::kBad) bad += one.what;
  EXPECT(bad == "old is 60 s behind the other nodes");
  EXPECT_FALSE(peers.killed);
}

}  // namespace
}  // namespace covey
