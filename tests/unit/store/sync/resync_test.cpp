// When partitions are compared, and what a node says of itself meanwhile.
#include "store/sync/resync.h"

#include "proto/protocol.h"
#include "tests/unit/store/sync/sync_cluster.h"

using namespace covey;

namespace {

// Resync on one node of a cluster.
struct Watched : SyncCluster {
  Scope late;
  void watch(size_t i, ResyncSettings settings = {}) {
    auto& one = *nodes[i]->now;
    control =
        std::make_unique<ControlStore>(one.runtime, late, *one.kv, *one.peers, *nodes[i]->topology);
    CHECK(control->load().has_value());
    resync = std::make_unique<Resync>(one.runtime, *one.kv, *one.sync, *one.service, *control,
                                      *nodes[i]->topology, settings);
    resync->catch_up_blocks = [this](PartitionId partition, TimePoint, TimePoint) -> Task<Status> {
      return note(partition);
    };
    resync->purge_blocks = [this](PartitionId partition, TimePoint) { return let_go(partition); };
    resync->block_bytes = [this](PartitionId partition) { return blocks_left.count(partition); };
    jobs.start(scope, resync->job());
  }
  Task<Status> let_go(PartitionId partition) {
    blocks_left.erase(partition);
    co_return Status();
  }
  Task<Status> note(PartitionId) {
    if (blocks_take > Duration::zero()) co_await nodes[2]->now->runtime.clock.sleep(blocks_take);
    if (block_timeouts-- > 0) co_return fail(ErrorCode::kTimeout);
    ++blocks_compared;
    co_return Status();
  }
  ~Watched() {
    scope.request_stop();
    loop.run(scope.join());
    resync.reset(), control.reset();
  }
  std::unique_ptr<ControlStore> control;
  std::unique_ptr<Resync> resync;
  Jobs jobs{loop};
  Scope scope;
  int blocks_compared = 0, block_timeouts = 0;
  Duration blocks_take{};
  std::set<PartitionId> blocks_left;
};

}  // namespace

TEST_CASE("a node that returns is behind until it has compared every partition") {
  Watched c;
  c.crash(2);
  for (int i = 0; i < 50; ++i) c.put(0, "k" + std::to_string(i), "v");
  c.loop.run_for(std::chrono::seconds(1));
  c.start(2);
  c.watch(2);
  EXPECT(c.resync->progress().partitions == kTestPartitions);
  EXPECT(c.resync->progress().behind == kTestPartitions);
  c.loop.run_for(std::chrono::seconds(10));
  EXPECT(c.resync->progress().behind == 0);
  EXPECT(c.resync->progress().rows_left == 0);
  EXPECT(c.marks(2) == c.marks(0));
  EXPECT(c.blocks_compared == static_cast<int>(kTestPartitions));
}

TEST_CASE("a partition with many objects is compared less often, but every two hours") {
  using std::chrono::minutes;
  EXPECT(comparison_pause(minutes(10), 0) == minutes(10));
  EXPECT(comparison_pause(minutes(10), 199'999) == minutes(10));
  EXPECT(comparison_pause(minutes(10), 300'000) == minutes(30));
  EXPECT(comparison_pause(minutes(10), 50'000'000) == minutes(120));
}

TEST_CASE("without a quorum a node stays behind; when a peer comes back it compares at once") {
  Watched c;
  c.crash(2);
  c.put(0, "a", "v");
  c.loop.run_for(std::chrono::seconds(1));
  c.crash(0), c.crash(1);
  c.start(2);
  for (size_t i : {0, 1}) c.nodes[2]->topology->dead.insert(c.nodes[i]->id);
  c.watch(2);
  c.loop.run_for(std::chrono::seconds(20));
  EXPECT(c.resync->progress().behind == kTestPartitions);
  c.start(0);
  c.loop.run_for(std::chrono::seconds(8));
  EXPECT(c.resync->progress().behind == 0);
  EXPECT(c.read(2, "a") == "v");
  EXPECT(c.marks(2).size() == 1);
  // Another one returns: what it may know is not known here.
  c.start(1);
  c.loop.run_for(std::chrono::milliseconds(1001));
  c.loop.run_for(std::chrono::seconds(8));
  EXPECT(c.resync->progress().behind == 0);
}

TEST_CASE("a peer that comes back while a partition is worked on has it compared once more") {
  Watched c;
  c.crash(1);
  c.blocks_take = std::chrono::seconds(6);
  c.watch(2);
  c.loop.run_for(std::chrono::seconds(3));  // rows are compared, blocks are on their way
  REQUIRE(c.resync->progress().behind == 0);
  REQUIRE(c.blocks_compared == 0);
  c.start(1);
  c.loop.run_for(std::chrono::seconds(2));
  EXPECT(c.resync->progress().behind == kTestPartitions);
  c.loop.run_for(std::chrono::seconds(15));
  EXPECT(c.resync->progress().behind == 0);
  EXPECT(c.blocks_compared > static_cast<int>(kTestPartitions));
}

TEST_CASE("rows that others spoke of are brought over without comparing everything") {
  Watched c;
  c.watch(2);
  c.loop.run_for(std::chrono::seconds(5));
  REQUIRE(c.resync->progress().behind == 0);
  uint64_t comparisons = c.nodes[2]->now->sync->totals().catch_ups;
  // Accepts do not get through, what is told of them afterwards does.
  c.net.cut(c.nodes[0]->id, c.nodes[2]->id);
  c.put(0, "a", "+missed");
  c.net.heal();
  c.loop.run_for(std::chrono::seconds(1));
  auto marks = c.marks(2);
  EXPECT(marks.empty());
  c.loop.run_for(std::chrono::seconds(10));
  EXPECT(c.marks(2) == c.marks(0));
  EXPECT(c.has_attachment(2, "+missed", "b"));
  EXPECT(c.nodes[2]->now->sync->totals().catch_ups == comparisons);
}

TEST_CASE("a row that was lost with a peer is pulled, although gossip never saw the peer die") {
  Watched c;
  c.watch(2);
  c.loop.run_for(std::chrono::seconds(5));
  c.net.cut(c.nodes[0]->id, c.nodes[2]->id);
  c.put(0, "a", "v");
  c.loop.run_for(std::chrono::seconds(1));
  c.crash(0), c.start(0);
  c.net.heal();
  c.loop.run_for(std::chrono::seconds(2));
  REQUIRE(c.marks(2).empty());
  EXPECT(c.resync->progress().behind == 0);  // a line that breaks often must raise no alarm
  c.loop.run_for(std::chrono::seconds(40));
  EXPECT(c.marks(2).size() == 1);
  EXPECT(c.marks(2) == c.marks(1));
}

TEST_CASE("a distant site that missed a write unnoticed finds out by itself, or sooner by a hint") {
  using std::chrono::minutes;
  for (const bool hint : {false, true}) {
    Watched c;
    c.state->level = kSlowLinesLevel;
    c.nodes[2]->topology->distant = true;
    c.watch(2);
    c.loop.run_for(minutes(31));
    const uint64_t compared = c.nodes[2]->now->sync->totals().catch_ups;
    c.loop.run_for(minutes(30));
    EXPECT(c.nodes[2]->now->sync->totals().catch_ups == compared);  // its partitions rest
    c.net.cut(c.nodes[0]->id, c.nodes[2]->id);
    c.put(0, "a", "v");
    c.loop.run_for(std::chrono::seconds(10));
    c.net.heal();
    REQUIRE(c.marks(2).empty());
    if (hint) c.nodes[0]->now->sync->tell_reconnected(c.nodes[2]->id);
    c.loop.run_for(minutes(hint ? 1 : 10));
    EXPECT(c.marks(2) == c.marks(0));
  }
}

TEST_CASE("rows are caught up over a slow line, in answers that keep its queue short") {
  Watched c;
  c.crash(2);
  for (int i = 0; i < 600; ++i) c.put(0, "k" + std::to_string(i), std::string(4000, 'v'));
  c.loop.run_for(std::chrono::seconds(1));
  c.net.faults.uplink_bytes_per_second = 125'000;
  c.start(2);
  c.watch(2);
  std::vector<Duration> queue;
  for (int i = 0; i < 1200 && c.resync->progress().behind > 0; ++i) {
    c.loop.run_for(std::chrono::milliseconds(50));
    queue.push_back(c.net.queue_of(c.nodes[0]->id));
  }
  EXPECT(c.marks(2) == c.marks(0));
  std::ranges::sort(queue);
  EXPECT(queue[queue.size() / 2] <= std::chrono::milliseconds(100));
}

TEST_CASE("a replica that a comparison could not reach is compared once it answers") {
  Watched c;
  c.put(0, "a", "v");
  c.loop.run_for(std::chrono::seconds(1));
  for (size_t i : {1, 2}) c.net.cut(c.nodes[0]->id, c.nodes[i]->id);
  REQUIRE_FALSE(c.mutate(0, "doubt", "Pv").has_value());
  c.crash(0);
  c.net.heal();
  c.nodes[2]->topology->dead.clear();
  c.watch(2);
  c.loop.run_for(std::chrono::seconds(20));
  REQUIRE(c.resync->progress().behind == 0);
  c.start(0);
  REQUIRE(c.marks(0).size() == c.marks(2).size() + 1);
  c.loop.run_for(std::chrono::seconds(40));
  EXPECT(c.marks(0).size() == c.marks(2).size());
  EXPECT(c.read(2, "doubt") == "v");
}

TEST_CASE("a peer that restarts all the time causes two comparisons a minute") {
  Watched c;
  c.watch(2);
  c.loop.run_for(std::chrono::seconds(5));
  const uint64_t before = c.nodes[2]->now->sync->totals().catch_ups;
  for (int i = 0; i < 20; ++i) {
    c.crash(0), c.start(0);
    c.loop.run_for(std::chrono::seconds(3));
  }
  EXPECT(c.nodes[2]->now->sync->totals().catch_ups - before == 2 * kTestPartitions);
}

TEST_CASE("what a node left is not let go of while reads may still come under the layout before") {
  Watched c;
  c.put(0, "a", "+v");
  c.loop.run_for(std::chrono::seconds(1));
  c.watch(2);
  c.loop.run_for(std::chrono::seconds(5));
  LayoutState fresh = *c.state;
  fresh.epoch = 3;
  fresh.current = c.layout(2, {0, 1});
  for (size_t i = 0; i < 3; ++i) c.adopt(i, fresh);
  c.loop.run_for(std::chrono::seconds(30));
  EXPECT(c.marks(2) == c.marks(0));
  EXPECT(c.resync->progress().to_purge > 0);
  c.loop.run_for(std::chrono::seconds(60));
  EXPECT(c.marks(2).empty());
  EXPECT_FALSE(c.has_attachment(2, "+v", "b"));
  EXPECT(c.resync->progress().to_purge == 0);
}

TEST_CASE("blocks that a crash brought back after their rows were let go of are let go of, too") {
  Watched c;
  LayoutState fresh = *c.state;
  fresh.epoch = 3;
  fresh.current = c.layout(2, {0, 1});
  for (size_t i = 0; i < 3; ++i) c.adopt(i, fresh);
  c.blocks_left = {0, kTestPartitions - 1};
  c.watch(2);
  c.loop.run_for(std::chrono::seconds(30));
  EXPECT(c.resync->progress().to_purge == 2);
  EXPECT(c.blocks_left.size() == 2);
  c.loop.run_for(std::chrono::seconds(60));
  EXPECT(c.resync->progress().to_purge == 0);
  EXPECT(c.blocks_left.empty());
}

namespace {

// Node 2 has missed all rows, and each of its turns is over after one step.
struct LargePartition : Watched {
  LargePartition() {
    crash(2);
    for (int i = 100; i < 500; ++i) put(0, "k" + std::to_string(i), "+v" + std::to_string(i));
    loop.run_for(std::chrono::seconds(1));
    start(2);
    for (auto& node : nodes) node->now->sync->set_sizes({.page_rows = 4});
    net.faults.delay_min = net.faults.delay_max = std::chrono::milliseconds(50);
  }
  void watch_in_short_turns() { watch(2, {.work = std::chrono::milliseconds(1)}); }
  bool catches_up() {
    return loop.run_until([this] { return !resync->behind(0); }, std::chrono::minutes(5));
  }
};

}  // namespace

TEST_CASE("a comparison finishes although it needs hundreds of turns and loses messages") {
  LargePartition c;
  size_t lists = 0;
  c.net.script = [&lists](const NodeId&, const NodeId&, bool reply,
                          const std::string& head) -> std::optional<std::vector<Duration>> {
    const auto request = decode_sync_request(head);
    if (reply || !request || request->verb != SyncVerb::kList || ++lists % 30 != 0) return {};
    return std::vector<Duration>();
  };
  c.watch_in_short_turns();
  EXPECT(c.catches_up());
  EXPECT(c.marks(2) == c.marks(0));
  EXPECT(c.nodes[2]->now->sync->totals().catch_ups == kTestPartitions);
  c.net.script = {};
}

TEST_CASE("a comparison that began before a disconnection does not count as caught up") {
  LargePartition c;
  c.watch_in_short_turns();
  REQUIRE(c.loop.run_until([&c] { return c.has_attachment(2, "+v499", "b"); }));
  c.loop.run_for(std::chrono::seconds(5));  // halfway through the second replica
  REQUIRE(c.resync->behind(0));
  for (const size_t other : {0, 1}) {
    c.net.cut_both(c.nodes[2]->id, c.nodes[other]->id);
    c.nodes[2]->topology->dead.insert(c.nodes[other]->id);
  }
  c.put(0, "a", "before both cursors");
  c.loop.run_for(std::chrono::seconds(2));
  c.net.heal();
  c.nodes[2]->topology->dead.clear();
  EXPECT(c.catches_up());
  EXPECT(c.marks(2) == c.marks(0));
}

TEST_CASE("blocks continue without another comparison of the rows") {
  Watched c;
  c.watch(2, {.work = std::chrono::milliseconds(1)});
  c.blocks_take = std::chrono::seconds(1);
  c.block_timeouts = 20;
  c.loop.run_for(std::chrono::seconds(25));
  EXPECT(c.blocks_compared == static_cast<int>(kTestPartitions));
  EXPECT(c.nodes[2]->now->sync->totals().catch_ups == kTestPartitions);
}

TEST_CASE("rows are compared during a long block pass, and their age counts from their start") {
  using std::chrono::minutes;
  Watched c;
  c.blocks_take = minutes(1), c.block_timeouts = 1000;
  c.watch(2, {.at_once = kTestPartitions});
  c.loop.run_for(minutes(5));
  const uint64_t comparisons = c.nodes[2]->now->sync->totals().catch_ups;
  c.loop.run_for(minutes(10));
  EXPECT(c.nodes[2]->now->sync->totals().catch_ups > comparisons);
  c.block_timeouts = 0;
  REQUIRE(c.loop.run_until([&] { return c.resync->compared(0).has_value(); }, minutes(2)));
  EXPECT(c.nodes[2]->now->runtime.clock.now() - *c.resync->compared(0) >= minutes(2));
}

TEST_CASE("a node that joins leaves no replica behind, unless it was away and returns") {
  Watched c;
  LayoutState state = *c.state;
  state.epoch = 3;
  state.current = c.layout(2, {0, 1});
  state.current.members.pop_back();
  for (size_t i = 0; i < 3; ++i) c.adopt(i, state);
  c.watch(0);
  c.loop.run_for(std::chrono::seconds(10));
  state.epoch = 4, state.next = c.layout(3, {0, 1, 2});
  for (size_t i = 0; i < 3; ++i) c.adopt(i, state);
  const auto is_behind = [&] { return c.resync->progress().behind > 0; };
  EXPECT_FALSE(c.loop.run_until(is_behind, std::chrono::seconds(10)));
  c.crash(2);
  c.loop.run_for(std::chrono::seconds(3));
  c.start(2);
  EXPECT(c.loop.run_until(is_behind, std::chrono::seconds(10)));
}
