#include "admin/health.h"

#include "admin/problem_messages.h"
#include "tests/unit/test.h"

using namespace covey;

namespace {
NodeId id(int n) {
  NodeId out;
  out.bytes[0] = static_cast<uint8_t>(n);
  return out;
}
// Every partition on every one of `n` members.
LayoutState layout_of(int n) {
  LayoutState state;
  state.current.version = 1;
  state.current.copies = static_cast<uint32_t>(n);
  for (int i = 1; i <= n; ++i)
    state.current.members.push_back({id(i), "n" + std::to_string(i), "z", 1});
  std::vector<uint16_t> all;
  for (int i = 0; i < n; ++i) all.push_back(static_cast<uint16_t>(i));
  state.current.assignment.assign(8, all);
  return state;
}
std::vector<NodeView> views(int n, int dead) {
  std::vector<NodeView> out;
  for (int i = 1; i <= n; ++i) {
    NodeView view;
    view.id = id(i);
    view.state = i <= dead ? "dead" : "alive";
    out.push_back(view);
  }
  return out;
}
}  // namespace

constexpr WallTime kNow{1'000'000'000};

Health health_of(const LayoutState* layout, const std::vector<NodeView>& nodes) {
  return judge_health(layout, nodes, kNow);
}
const Problem* of_kind(const Health& health, std::string_view kind) {
  for (const Problem& problem : health.problems)
    if (problem.kind == kind) return &problem;
  return nullptr;
}

TEST_CASE("the health of a cluster in one sentence") {
  LayoutState three = layout_of(3), one = layout_of(1);
  EXPECT(health_of(&three, views(3, 0)).summary == "healthy: 3 nodes, tolerates 1 failure");
  EXPECT(health_of(&three, views(3, 0)).healthy);
  EXPECT(health_of(&three, views(3, 0)).problems.empty());

  // A node that was away is not as good as one that never was, before it has compared.
  std::vector<NodeView> back = views(3, 0);
  back[1].name = "n2", back[1].member = true;
  back[1].partitions_behind = 1, back[1].rows_behind = 7;
  Health recovering = health_of(&three, back);
  EXPECT_FALSE(recovering.healthy);
  EXPECT(
      recovering.summary.starts_with("recovering: all data is available; node n2 is catching up"));
  REQUIRE(recovering.problems.size() == 1);
  EXPECT(recovering.problems[0].kind == "catching-up");
  EXPECT(
      recovering.problems[0].what.ends_with("n2 was offline and is synchronizing 1 partition with "
                                            "the other nodes (7 records remaining)"));
  // What lasts is said.
  back[1].behind_because = "no_space: the metadata disk is full: free space on it";
  recovering = health_of(&three, back);
  EXPECT(recovering.summary.find("n2 has not caught up: no_space: the metadata disk is full") !=
         std::string::npos);
  EXPECT(recovering.problems[0].means.ends_with("free space on it"));

  Health degraded = health_of(&three, views(3, 1));
  EXPECT_FALSE(degraded.healthy);
  EXPECT(degraded.summary.starts_with("degraded: 1 of 3 nodes unreachable"));
  EXPECT(degraded.summary.ends_with("no further failure is tolerated"));
  REQUIRE(degraded.problems.size() == 1);
  EXPECT(degraded.problems[0].next.at(1).ends_with("covey node remove n1"));

  // Gossip has not made up its mind yet; nobody may read "healthy" on a node that is cut off.
  std::vector<NodeView> cut = views(3, 0);
  cut[0].seed = "192.168.2.5:3901";
  cut[1].name = "n2", cut[1].silent = cut[2].silent = true;
  cut[2].state = "suspect", cut[2].since_seen = std::chrono::seconds(5);
  Health alone = health_of(&three, cut);
  EXPECT(alone.summary ==
         "UNAVAILABLE: no bucket can be read, written or listed (2 of 3 nodes unreachable)");
  REQUIRE(alone.problems.size() == 3);
  REQUIRE(of_kind(alone, "no-quorum"));
  EXPECT(of_kind(alone, "no-quorum")->refuses_reads);
  // First what brings everything back; giving nodes up comes last.
  REQUIRE(of_kind(alone, "no-quorum")->next.size() == 5);
  EXPECT(of_kind(alone, "no-quorum")->next[0].ends_with("check its network connection"));
  EXPECT(of_kind(alone, "no-quorum")->next[2].find("seeds = [\"192.168.2.5:3901\"]") !=
         std::string::npos);
  EXPECT(of_kind(alone, "no-quorum")->next[4].find("covey recover n2 n3") != std::string::npos);
  cut[0].seed.clear();  // the others know its address
  EXPECT(of_kind(health_of(&three, cut), "no-quorum")->next.size() == 4);
  EXPECT(alone.problems[1].since.ms == 0);  // when it is noticed
  EXPECT(alone.problems[2].since.ms == kNow.ms - 5000);

  EXPECT(health_of(&three, views(3, 2)).summary.starts_with("UNAVAILABLE: no bucket can be read"));
  Health single = health_of(&one, views(1, 0));
  EXPECT(single.healthy);
  REQUIRE(single.problems.size() == 1);  // says how to grow
  EXPECT(single.problems[0].severity == Severity::kNote);
  EXPECT_FALSE(judge_health(nullptr, {}, kNow).healthy);
}

TEST_CASE("lost data are named by each node that knows of them") {
  LayoutState three = layout_of(3);
  std::vector<NodeView> losing = views(3, 0);
  losing[0].lost.named = {{"b", "k", 2000}, {"b", "a", 3000}};
  losing[1].lost.named = {{"b", "k", 1000}};
  losing[1].lost.count = 14;
  Health lost = health_of(&three, losing);
  EXPECT_FALSE(lost.healthy);
  EXPECT(lost.summary ==
         "data lost: 14 objects cannot be read completely; all other data is available");
  REQUIRE(lost.problems.size() == 2);
  EXPECT(lost.problems[0].what.starts_with("12 more objects cannot be read completely"));
  EXPECT(lost.problems[1].what == "no node has an intact copy of 2 objects in bucket b: a, k");
  EXPECT(lost.problems[1].bucket == "b");
  EXPECT(lost.problems[1].since.ms == 1000);
}

TEST_CASE("full disks") {
  LayoutState three = layout_of(3);
  std::vector<NodeView> nodes = views(3, 0);
  Problem full;
  full.kind = "disk-full", full.severity = Severity::kBroken;
  full.node = "n1", full.disk = "/mnt/a", full.what = "node n1: the disk of /mnt/a is full";
  nodes[0].problems = {full}, nodes[0].no_room = true;
  // Two others still take what is uploaded, and there is one copy less.
  Health health = health_of(&three, nodes);
  EXPECT_FALSE(health.healthy);
  EXPECT(health.summary == "not healthy: node n1: the disk of /mnt/a is full");
  EXPECT_FALSE(of_kind(health, "uploads-refused"));
  nodes[1].no_room = true;
  health = health_of(&three, nodes);
  REQUIRE(of_kind(health, "uploads-refused"));
  EXPECT(of_kind(health, "uploads-refused")->refuses_writes);
  EXPECT_FALSE(of_kind(health, "uploads-refused")->refuses_reads);
  EXPECT(health.summary.starts_with(
      "not healthy: uploads larger than 4 KiB are rejected for all keys"));

  // Something to act on before it hurts does not make it unhealthy.
  nodes = views(3, 0);
  full.severity = Severity::kWarning;
  nodes[2].problems = {full};
  health = health_of(&three, nodes);
  EXPECT(health.healthy);
  EXPECT(health.summary == "healthy: 3 nodes, tolerates 1 failure; 1 warning");
  // Every node tells what it sees of the whole cluster.
  nodes[1].problems = {full};
  EXPECT(health_of(&three, nodes).summary == health.summary);
}

TEST_CASE("a problem keeps the time since which it is there") {
  Problem problem;
  problem.kind = "disk-full", problem.node = "n1", problem.what = "93 %";
  Problems problems;
  problems.renew({problem}, WallTime{1000});
  EXPECT(problems.list()[0].since.ms == 1000);
  problem.what = "95 %";
  problems.renew({problem}, WallTime{5000});
  EXPECT(problems.list()[0].since.ms == 1000);
  std::vector<Problem> asked = {problem};
  problems.date(asked, WallTime{6000});
  EXPECT(asked[0].since.ms == 1000);
  problems.renew({}, WallTime{7000});
  EXPECT(problems.list().empty());
  problems.renew({problem}, WallTime{9000});
  EXPECT(problems.list()[0].since.ms == 9000);
}

TEST_CASE("a problem is as old as before when the clock is set") {
  constexpr WallTime kToday{1'800'000'000'000};
  Problem problem{.kind = "node-down", .node = "pi2", .what = "node pi2 does not answer"};
  Problems problems;
  problems.renew({problem}, WallTime{1000});
  problems.renew({problem}, WallTime{3000});
  std::vector<Problem> judged = {problem};  // as Admin does first
  problems.date(judged, kToday);
  problems.renew(judged, kToday);
  EXPECT(problems.list()[0].since.ms == kToday.ms - 2000);
}

TEST_CASE("problems go from node to node, the worst first, each once") {
  Problem note, broken;
  note.kind = "rows-wait", note.what = "rows wait", note.severity = Severity::kNote;
  note.since.ms = 1;
  broken.kind = "disk-full", broken.what = "full", broken.severity = Severity::kBroken;
  broken.disk = "/a", broken.next = {"covey invite"}, broken.refuses_writes = true;
  broken.since.ms = 9;
  std::vector<Problem> list = problems_from(to_api(std::vector{note, broken}));
  REQUIRE(list.size() == 2);
  Problem earlier = broken;
  earlier.since.ms = 4;
  list.push_back(earlier);
  list = merged(std::move(list));
  REQUIRE(list.size() == 2);
  EXPECT(list[0].kind == "disk-full");
  EXPECT(list[0].since.ms == 4);
  EXPECT(list[0].disk == "/a");
  EXPECT(list[0].next == broken.next);
  EXPECT(list[0].refuses_writes);
  EXPECT(list[1].severity == Severity::kNote);
  for (const char* malformed : {R"("x")", "[1, {}]"}) {
    std::vector<api::Problem> read;
    EXPECT_FALSE(api::read_json(malformed, read));
    EXPECT(problems_from(read).empty());
  }
}

TEST_CASE("who has an outdated secret is not down, and does not believe that the others are") {
  LayoutState three = layout_of(3);
  Problem outdated;
  outdated.kind = kOutdatedSecret, outdated.severity = Severity::kBroken, outdated.node = "n1";
  outdated.what = "node n1 has an outdated cluster secret";
  // Its own view: it hears nobody.
  std::vector<NodeView> alone = views(3, 3);
  alone[0].state = "alive", alone[0].name = "n1", alone[0].problems = {outdated};
  Health own = health_of(&three, alone);
  EXPECT_FALSE(own.healthy);
  EXPECT(own.summary == "CUT OFF: node n1 has an outdated cluster secret");
  EXPECT(own.problems.size() == 1);
  EXPECT(health_of(nullptr, alone).summary == own.summary);
  // That of the others.
  std::vector<NodeView> others = views(3, 1);
  others[1].name = "n2", others[1].problems = {outdated};
  Health seen = health_of(&three, others);
  EXPECT(seen.summary.starts_with("degraded: 1 of 3 nodes"));
  EXPECT(of_kind(seen, kOutdatedSecret) != nullptr);
  EXPECT(of_kind(seen, "node-down") == nullptr);
}
