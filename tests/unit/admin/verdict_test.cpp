#include "admin/verdict.h"

#include "admin/failing_jobs.h"
#include "admin/network_api.h"
#include "admin/own_problems.h"
#include "admin/paths.h"
#include "admin/problem_messages.h"
#include "tests/sim/sim_loop.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {

// Three members that have all of 8 partitions, and are well.
struct ThreeBoxes {
  ThreeBoxes() {
    layout.current.version = 1;
    layout.current.copies = 3;
    layout.current.assignment.assign(8, {0, 1, 2});
    for (uint8_t n = 1; n <= 3; ++n) {
      NodeView& node = nodes.emplace_back();
      node.id.bytes[0] = n;
      node.name = "n" + std::to_string(n);
      node.state = "alive";
      node.member = true;
      layout.current.members.push_back({node.id, node.name, "z", 1});
    }
  }
  Health health() const { return judge_health(&layout, nodes, WallTime{1'000'000}, &buckets); }
  Departure without(size_t box) const {
    return judge_departure(layout, nodes, nodes[box].id, &buckets);
  }
  Problem& tell(size_t box, const char* kind, Severity severity, const char* what) {
    nodes[box].problems.push_back(
        {.kind = kind, .severity = severity, .node = nodes[box].name, .what = what});
    return nodes[box].problems.back();
  }

  // Box 0 can be dialled, and relays for the two others.
  void hide_two() {
    auto path = [this](size_t to, const char* way) {
      return api::Path{nodes[to].id.hex(), way,
                       way == std::string(kWayRelayed) ? nodes[0].id.hex() : ""};
    };
    nodes[0].detours = {path(1, kWayReverse), path(2, kWayReverse)};
    nodes[1].detours = {{path(2, kWayRelayed)}};
    nodes[2].detours = {{path(1, kWayRelayed)}};
  }
  std::optional<Problem> problem(std::string_view kind) const {
    for (const Problem& one : health().problems)
      if (one.kind == kind) return one;
    return std::nullopt;
  }

  LayoutState layout;
  std::vector<NodeView> nodes;
  std::vector<BucketRef> buckets;
};

}  // namespace

TEST_CASE("any of three boxes may go while all have their blocks") {
  const ThreeBoxes boxes;
  for (size_t box = 0; box < 3; ++box) EXPECT(boxes.without(box).reasons.empty());
  EXPECT((boxes.health().serves_all && boxes.health().fully_replicated));
}

TEST_CASE("status tolerates two failures only while all data allows it") {
  ThreeBoxes boxes;
  Layout& layout = boxes.layout.current;
  for (uint8_t n = 4; n <= 5; ++n) {
    NodeView node = boxes.nodes.front();
    node.id.bytes[0] = n, node.name = "n" + std::to_string(n);
    layout.members.push_back({node.id, node.name, "z", 1});
    boxes.nodes.push_back(std::move(node));
  }
  layout.copies = 5, layout.tolerance = 2;
  layout.assignment.assign(8, {0, 1, 2, 3, 4});
  layout.columns.assign(8, {0, 1, 2, 3, 4});
  const auto reasons = [&boxes](size_t first, size_t second) {
    return judge_departures(boxes.layout, boxes.nodes,
                            {boxes.nodes[first].id, boxes.nodes[second].id}, &boxes.buckets)
        .reasons;
  };
  EXPECT(boxes.health().summary == "healthy: 5 nodes, tolerates 2 failures");
  EXPECT(reasons(0, 1).empty());
  boxes.nodes[2].gaps.narrow = {3};
  EXPECT(boxes.health().summary == "healthy: 5 nodes, tolerates 1 failure");
  EXPECT(reasons(0, 1).at(0).contains("erasure-coded 2+1"));
  EXPECT(reasons(0, 4).empty());
  boxes.nodes[2].gaps = {.unchecked = {3}};
  EXPECT_FALSE(boxes.health().tolerates_two);
  EXPECT(reasons(0, 4).at(0).contains("n3 has not checked its blocks"));
  boxes.nodes[2].gaps = {};
  boxes.nodes[4].no_room = true;
  EXPECT_FALSE(boxes.health().tolerates_two);
  boxes.nodes[4].no_room = false;
  boxes.hide_two();
  EXPECT_FALSE(boxes.health().tolerates_two);
}

TEST_CASE("status advises to wait for a replacement only while it answers") {
  ThreeBoxes boxes;
  boxes.nodes[2].silent = true;
  boxes.layout.next = boxes.layout.current;
  boxes.layout.next->members[2].id.bytes[0] = 9;
  const auto while_down = boxes.problem("node-down").value().next;
  EXPECT((while_down.size() == 1 && while_down[0].ends_with("systemctl restart covey")));
  NodeView heir = boxes.nodes[2];
  heir.id = boxes.layout.next->members[2].id, heir.silent = false;
  boxes.nodes.push_back(heir);
  const auto advice = boxes.problem("node-down").value().next;
  EXPECT((advice.size() == 1 && advice[0].starts_with("a new node is replacing it")));
}

TEST_CASE("no other box may go while one lacks blocks") {
  ThreeBoxes boxes;
  boxes.nodes[1].gaps.lacking = {2, 5};
  const Health health = boxes.health();
  EXPECT((!health.healthy && health.serves_all && !health.fully_replicated));
  EXPECT(health.summary ==
         "recovering: all data is available; node n2 is fetching missing blocks; do not stop "
         "another node yet");
  REQUIRE(boxes.without(0).reasons.size() == 1);
  EXPECT(boxes.without(0).reasons[0] ==
         "objects in 2 of its partitions could become unreadable: node n2 is missing blocks");
  EXPECT(boxes.without(1).reasons.empty());

  boxes.nodes[0].state = "dead";
  EXPECT_FALSE(boxes.health().serves_all);
  EXPECT(boxes.health().summary ==
         "degraded: 1 of 3 nodes unreachable; some objects may be unreadable because node n2 is "
         "missing blocks");
  // The box that is down may have the last copy.
  EXPECT(api::write_json(to_api(boxes.health().problems)).find("node remove") == std::string::npos);
}

TEST_CASE("a box that has not checked its blocks is not relied on") {
  ThreeBoxes boxes;
  boxes.nodes[2].gaps.unchecked = {7};
  EXPECT_FALSE(boxes.health().healthy);
  EXPECT(boxes.without(0).outage.no_blocks == std::vector<PartitionId>{7});
  boxes.nodes[1].gaps.unchecked = {7};
  EXPECT(boxes.health().summary.find("all data is available") == std::string::npos);
}

TEST_CASE("with a full box and another one away, the headline says that uploads are refused") {
  ThreeBoxes boxes;
  SUBCASE("for blocks") { boxes.nodes[2].no_room = true; }
  SUBCASE("for rows") {
    boxes.tell(2, "disk-full", Severity::kBroken, "node n3: full").refuses_writes = true;
  }
  EXPECT(boxes.without(0).outage.no_uploads.size() == 8);
  EXPECT(boxes.without(2).reasons.empty());
  boxes.nodes[0].state = "dead";
  EXPECT(boxes.health().summary ==
         "degraded: 1 of 3 nodes unreachable; uploads larger than 4 KiB are rejected for all keys");
}

TEST_CASE("a box that answers and does not vote is no part of a quorum") {
  ThreeBoxes boxes;
  boxes.tell(1, "does-not-vote", Severity::kBroken, "node n2 does not vote");
  EXPECT(boxes.without(0).outage.no_quorum.size() == 8);
  boxes.nodes[0].state = "dead";
  EXPECT(boxes.health().summary.starts_with("UNAVAILABLE"));
}

TEST_CASE("no box may go while the disk of another one stalls") {
  ThreeBoxes boxes;
  Problem& stall = boxes.tell(1, "disk-slow", Severity::kWarning, "node n2: a disk is slow");
  EXPECT(boxes.without(0).outage.no_quorum.size() == 8);
  EXPECT(std::ranges::count(boxes.without(0).reasons, "a disk on node n2 is not responding") == 1);
  EXPECT(boxes.without(1).reasons.empty());
  EXPECT(boxes.health().summary == "healthy: 3 nodes, 2 of which must stay online; 1 warning");
  stall.severity = Severity::kNote;
  EXPECT(boxes.without(0).reasons.empty());
}

TEST_CASE("a node that is short of descriptors is not healthy, and cannot replace another") {
  ThreeBoxes boxes;
  const Problem shortage = descriptor_problem("n2", 256);
  boxes.nodes[1].problems = {shortage};
  EXPECT(boxes.health().summary == "not healthy: " + shortage.what);
  EXPECT(boxes.without(0).breaks_something());
  EXPECT(std::ranges::count(boxes.without(0).reasons, shortage.what) == 1);
  EXPECT(boxes.without(1).reasons.empty());  // it may be restarted with a higher limit
  boxes.nodes[0].state = "dead";
  EXPECT_FALSE(boxes.health().serves_all);
  EXPECT(boxes.health().summary.ends_with(shortage.what));
}

TEST_CASE("a cluster with a disk that hangs is not healthy") {
  SimLoop loop;
  DiskWaits waits(loop);
  const DiskWaits::Timer sync(&waits, "/data", DiskWaits::Kind::kWrite);
  ThreeBoxes boxes;
  auto is_healthy_after = [&](Duration more) {
    for (const TimePoint end = loop.after(more); loop.now() < end; waits.tick())
      loop.run_for(kSlowDiskFrom);
    boxes.nodes[1].problems = slow_disk_problems("n2", waits, loop.now());
    return boxes.health().healthy;
  };
  EXPECT(is_healthy_after(kDiskPatience / 2));
  EXPECT_FALSE(is_healthy_after(kDiskPatience / 2));
  EXPECT(boxes.health().summary.starts_with(
      "not healthy: node n2: the disk containing /data has not"));
}

TEST_CASE("a box with the only copy of a write has to stay") {
  ThreeBoxes boxes;
  boxes.tell(0, "rows-wait", Severity::kNote, "rows wait");
  EXPECT(boxes.without(0).has_only_copy);
  EXPECT(boxes.health().summary == "healthy: 3 nodes, 1 of which must stay online");
  EXPECT_FALSE(boxes.health().fully_replicated);
}

TEST_CASE("objects that are only in the old store of an import make the headline") {
  ThreeBoxes boxes;
  Problem& import =
      boxes.tell(0, kImportUnfinished, Severity::kWarning, "83 MiB are only in the old store");
  EXPECT(boxes.health().summary ==
         "importing: 83 MiB are only in the old store; keep the source store running");
  EXPECT((boxes.health().healthy && !boxes.health().fully_replicated));
  import.severity = Severity::kNote;
  EXPECT(boxes.health().summary.starts_with("healthy: "));
  EXPECT_FALSE(boxes.health().fully_replicated);
  boxes.tell(0, kImportFailing, Severity::kBroken, "the import does not go on");
  boxes.nodes[2].state = "dead";
  EXPECT(boxes.health().summary.ends_with("; the import does not go on"));
}

TEST_CASE("a job is a problem when it has failed for a minute without a success") {
  std::vector<Jobs::View> jobs(1);
  Jobs::View& job = jobs[0];
  job.name = "compaction";
  job.error = "cannot read\x1b[2J";
  FailingJobs failing;
  TimePoint now;
  const auto fail_for = [&](int seconds, bool all_up = true) {
    for (int i = 0; i < seconds; i += 5) {
      ++job.passes;
      ++job.failures;
      now = now + std::chrono::seconds(5);
      failing.look(jobs, all_up, now);
    }
    return failing.problems("n1");
  };
  EXPECT(fail_for(55).empty());
  ++job.passes;  // a success between two looks
  EXPECT(fail_for(55).empty());
  const std::vector<Problem> problems = fail_for(15);
  REQUIRE(problems.size() == 1);
  EXPECT(problems[0].what == "node n1: job compaction keeps failing: cannot read [2J");
  EXPECT(fail_for(120, false).empty());
  EXPECT(fail_for(5).empty());
  failing.look(jobs, true, now + std::chrono::minutes(10));  // one failure, long ago
  EXPECT(failing.problems("n1").empty());
}

TEST_CASE("the only relay may not go, and status does not say that any node may fail") {
  ThreeBoxes boxes;
  boxes.hide_two();
  EXPECT(boxes.health().summary == "healthy: 3 nodes, 1 of which must stay online; 1 warning");
  EXPECT(boxes.problem("only-relay").value().what ==
         "n2 and n3 can reach each other only through node n1");
  EXPECT(boxes.without(0).outage.no_quorum.size() == 8);
  EXPECT(boxes.without(0).reasons.at(0) ==
         "n2, n3 would be unable to reach a majority and would return 503");
  EXPECT(boxes.without(1).reasons.empty());
}

TEST_CASE("a second box counts as a relay only if both dial it and its tunnels work") {
  ThreeBoxes boxes;
  boxes.hide_two();
  NodeView second = boxes.nodes[0];
  second.id.bytes[0] = 4, second.name = "n4", second.member = false;
  boxes.nodes.push_back(second);
  EXPECT(boxes.health().summary == "healthy: 3 nodes, tolerates 1 failure");
  boxes.nodes[3].detours->at(1).way = kWayRelayed;  // its gossip port is closed
  EXPECT(boxes.without(0).breaks_something());
  boxes.nodes[3].detours.reset();  // an earlier release
  EXPECT(boxes.without(0).breaks_something());
  boxes.nodes[3] = second;
  boxes.nodes[1].detours->push_back({second.id.hex(), kWayReverse});
  EXPECT(boxes.without(0).breaks_something());
}

TEST_CASE("a node behind a dead relay is neither to be restarted nor to be given up") {
  ThreeBoxes boxes;
  boxes.hide_two();
  for (const size_t box : {0, 2}) boxes.nodes[box].silent = true, boxes.nodes[box].detours.reset();
  boxes.nodes[1].detours->at(0).way = kWayNone;
  EXPECT(boxes.problem("relay-down").value().next.at(0) == "bring n1 back online");
  const Health health = boxes.health();
  for (const Problem& problem : health.problems)
    for (const std::string& step : problem.next)
      EXPECT((step.find("covey recover n") == step.npos && !step.starts_with("on n3")));
}

TEST_CASE("two nodes that run and have no path to each other are not healthy") {
  ThreeBoxes boxes;
  boxes.nodes[1].detours = {
      {{.to = boxes.nodes[2].id.hex(), .way = kWayNone, .failure = "refused", .lasts = true}}};
  EXPECT(boxes.health().summary ==
         "not healthy: node n3 is running, but n2 cannot connect to it (refused)");
  EXPECT(boxes.without(0).breaks_something());
  boxes.nodes[2].silent = true;  // it may be dead
  EXPECT((!boxes.problem("no-path") && boxes.problem("node-down")));
  boxes.nodes[1].detours->at(0).heard = true;
  EXPECT((boxes.problem("no-path") && boxes.problem("node-down").value().next.empty()));
}

TEST_CASE("a pair's traffic is the sum of both ends, and a path that nobody reports is unknown") {
  const ThreeBoxes boxes;
  auto said = [&boxes](size_t to, const char* way, uint64_t bytes) {
    return api::PathList{{{.path = {boxes.nodes[to].id.hex(), way}, .month_bytes = bytes}}};
  };
  const auto pairs = node_pairs({{boxes.nodes[0], said(1, kWayReverse, 5)},
                                 {boxes.nodes[1], said(0, kWayDirect, 70)},
                                 {boxes.nodes[2], std::nullopt}});
  REQUIRE(pairs.size() == 3);
  EXPECT((pairs[0].path == "direct" && pairs[0].month_bytes == 75));
  EXPECT(pairs[1].path == "unknown");
}

TEST_CASE("a node of an earlier release is not believed to reach one behind NAT") {
  ThreeBoxes boxes;
  boxes.nodes[0].detours = {{{boxes.nodes[1].id.hex(), kWayReverse}}};
  boxes.nodes[1].detours.emplace();
  EXPECT(boxes.without(0).reasons.at(0) ==
         "n3 would be unable to reach a majority and would return 503");
}

TEST_CASE("beside an arbiter, nothing is called served while the data node lacks blocks") {
  ThreeBoxes boxes;
  boxes.layout.current.members[2].arbiter = boxes.nodes[2].arbiter = true;
  boxes.nodes[2].wanted_role = NodeRole::kArbiter;
  EXPECT(boxes.health().summary == "healthy: 3 nodes, tolerates 1 failure");
  EXPECT((boxes.without(0).with_one_copy == 8 && boxes.without(2).with_one_copy == 0));
  boxes.nodes[2].block_bytes = 1000;
  EXPECT_FALSE(boxes.without(2).reasons.empty());

  boxes.nodes[1].state = "dead";
  EXPECT((boxes.health().serves_all && boxes.problem("one-copy")));
  boxes.nodes[0].gaps.lacking = {3};
  EXPECT_FALSE(boxes.health().serves_all);
}

TEST_CASE("what is broken on a gateway is a warning for the cluster") {
  ThreeBoxes boxes;
  NodeView& gateway = boxes.nodes.emplace_back();
  gateway.id.bytes[0] = 4, gateway.name = "gpu", gateway.role = "gateway", gateway.state = "alive";
  Problem& full = boxes.tell(3, "disk-full", Severity::kBroken, "its disk is full");
  full.refuses_writes = full.elsewhere = true;
  EXPECT(boxes.health().summary == "healthy: 3 nodes, tolerates 1 failure; 1 warning");
  full.elsewhere = false;
  EXPECT_FALSE(boxes.health().healthy);
}

TEST_CASE("no other node may be unplugged before a restarted one has checked its metadata") {
  ThreeBoxes cluster;
  cluster.nodes[1].metadata_unchecked = true;
  EXPECT(cluster.health().healthy);
  EXPECT(cluster.without(1).reasons.empty());
  EXPECT(cluster.without(0).reasons ==
         std::vector<std::string>{"node n2 is still checking its metadata"});
}
