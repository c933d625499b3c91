#include <memory>

#include "store/quorum/gather.h"
#include "store/quorum/replicas.h"
#include "tests/sim/sim_loop.h"
#include "tests/sim/sim_net.h"
#include "tests/unit/test.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

NodeId node(uint8_t n) {
  NodeId id;
  id.bytes[0] = n;
  return id;
}

// One partition. Its replicas are nodes 1, 2, 3, and while joint 3, 4, 5 as well.
std::shared_ptr<const LayoutState> layout_of(bool joint) {
  LayoutState state;
  state.epoch = 7;
  for (uint8_t n = 1; n <= 5; ++n) state.current.members.push_back({node(n), "", "", kGiB});
  if (joint) state.next = state.current;
  state.current.assignment = {{0, 1, 2}};
  if (joint) state.next->assignment = {{2, 3, 4}};
  return std::make_shared<const LayoutState>(std::move(state));
}

Task<int> answer_after(SimLoop& loop, Duration d, int value) {
  co_await loop.sleep(d);
  co_return value;
}

Task<size_t> count_until(SimLoop& loop, Gather<int> gather, Duration within) {
  TimePoint until = loop.after(within);
  bool more = true;
  while (more) more = co_await gather.more(loop, until);
  co_return gather.answers().size();
}

}  // namespace

TEST_CASE("replicas of a partition, of one layout and while it is joint") {
  SimTopology inside(node(2), layout_of(false));
  Replicas replicas = replicas_of(inside, 0);
  EXPECT(replicas.epoch == 7);
  EXPECT(replicas.all == std::vector<NodeId>{node(1), node(2), node(3)});
  EXPECT(replicas.others == std::vector<NodeId>{node(1), node(3)});
  EXPECT(replicas.self_in);
  EXPECT_FALSE(replicas.alone());
  EXPECT(replicas.sets.quorum({node(1), node(2)}));

  SimTopology outside(node(9), layout_of(true));
  replicas = replicas_of(outside, 0);
  EXPECT(replicas.all.size() == 5);
  EXPECT(replicas.others == replicas.all);
  EXPECT_FALSE(replicas.self_in);
  EXPECT_FALSE(replicas.sets.quorum({node(1), node(2), node(3)}));
  EXPECT(replicas.sets.quorum({node(1), node(3), node(5)}));
}

TEST_CASE("a partition that the layout does not have is nobody's, and never has a quorum") {
  SimTopology topology(node(1), layout_of(false));
  Replicas replicas = replicas_of(topology, 1);
  EXPECT(replicas.all.empty());
  EXPECT_FALSE(replicas.alone());
  EXPECT_FALSE(replicas.sets.quorum({node(1), node(2), node(3)}));
}

TEST_CASE("what every member keeps needs a majority of the members") {
  SimTopology topology(node(1), layout_of(true));
  Replicas members = all_members(topology);
  EXPECT(members.all.size() == 5);
  EXPECT_FALSE(members.sets.quorum({node(1), node(2)}));
  EXPECT(members.sets.quorum({node(1), node(2), node(4)}));
}

TEST_CASE("this node is asked first, and who is not there last") {
  SimTopology topology(node(2), layout_of(false));
  topology.dead.insert(node(1));
  EXPECT(nearest_first(topology, {node(1), node(3), node(2)}) ==
         std::vector<NodeId>{node(2), node(3), node(1)});
  auto alive = [](const NodeId& one) { return one != node(3); };
  EXPECT(nearest_first(topology, {node(3), node(1)}, alive) ==
         std::vector<NodeId>{node(1), node(3)});
}

TEST_CASE("answers come in as they are given, and the rest after the deadline") {
  SimLoop loop;
  Scope scope;
  Gather<int> gather;
  gather.ask(scope, node(1), answer_after(loop, 2s, 10));
  gather.ask(scope, node(2), answer_after(loop, 1s, 20));
  gather.ask(scope, node(3), answer_after(loop, 9s, 30));
  EXPECT(gather.asked() == 3);
  EXPECT(loop.run(count_until(loop, gather, 5s)) == 2);
  EXPECT(gather.answers()[0].from == node(2));
  EXPECT(gather.silent() == std::vector<NodeId>{node(3)});
  EXPECT(gather.who([](int value) { return value > 10; }) == std::vector<NodeId>{node(2)});
  REQUIRE(gather.from(node(1)));
  EXPECT(*gather.from(node(1)) == 10);
  EXPECT_FALSE(gather.from(node(3)));

  loop.run(gather.rest());
  EXPECT(gather.complete());
  EXPECT(loop.run(count_until(loop, gather, 5s)) == 3);
}

TEST_CASE("a node may be asked twice, and an answer may come at once") {
  SimLoop loop;
  Scope scope;
  Gather<int> gather;
  gather.expect(node(1));
  gather.heard(node(1), 1);
  gather.ask(scope, node(1), answer_after(loop, 1s, 2));
  gather.ask(scope, node(1), answer_after(loop, 2s, 3));
  EXPECT(gather.silent().size() == 2);
  loop.run(gather.rest());
  EXPECT(gather.answers().size() == 3);
}
