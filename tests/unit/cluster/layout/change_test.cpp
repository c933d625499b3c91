// Changes of the layout with data in it: nothing acknowledged is lost, whoever dies on the way.
#include "cluster/layout/change.h"

#include "tests/unit/test.h"

#include "base/core/log.h"
#include "gossip/ring/columns.h"
#include "proto/protocol.h"
#include "store/merged/hint_rows.h"
#include "tests/unit/cluster/layout/fake_world.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

constexpr TableId kTables[] = {TableId::kBuckets, TableId::kBlockIndex};

// Writes through random nodes and remembers what was acknowledged.
class ModelWriter {
 public:
  explicit ModelWriter(World& world) : world_(world) {}

  void write(int count) {
    for (int i = 0; i < count; ++i) {
      auto nodes = world_.running();
      int n = nodes[world_.rng.below(nodes.size())];
      if (!world_.up(n) || !world_.at(n).layout()) continue;
      PartitionId p = static_cast<PartitionId>(world_.rng.below(16)) * 16;
      TableId table = kTables[world_.rng.below(2)];
      std::string name = "row" + std::to_string(++made_);
      if (world_.data(n).write(table, p, name)) acked_.push_back({table, p, name});
    }
  }
  size_t acked() const { return acked_.size(); }
  // How many acknowledged rows are on fewer replicas than a quorum (or, `all`, than all of them).
  size_t missing(bool all) {
    const LayoutState& state = *world_.at(world_.running().front()).layout();
    size_t bad = 0;
    for (const Row& row : acked_) {
      std::vector<NodeId> nodes = state.current.replicas(row.p), have;
      for (const NodeId& node : nodes)
        if (world_.kv(FakeData::number(node))
                .rows.contains(FakeData::key_of(row.table, row.p, row.name)))
          have.push_back(node);
      bad += all ? have.size() < nodes.size() : !is_majority(nodes, have);
    }
    return bad;
  }

 private:
  struct Row {
    TableId table;
    PartitionId p;
    std::string name;
  };
  World& world_;
  std::vector<Row> acked_;
  int made_ = 0;
};

// Rows of partitions that a node is no replica of.
size_t leftovers(World& world) {
  size_t rows = 0;
  const LayoutState& state = *world.at(world.running().front()).layout();
  for (int n : world.running())
    for (PartitionId p = 0; p < state.current.partitions(); ++p)
      for (TableId table : kTables) {
        if (state.tenure(p, World::id(n))) continue;
        auto& kv = world.kv(n).rows;
        auto at = kv.lower_bound(FakeData::key_of(table, p, ""));
        rows += at != kv.end() && at->first.starts_with(FakeData::key_of(table, p, ""));
      }
  return rows;
}

}  // namespace

TEST_CASE("a cluster with data grows 1, 2, 3, 5 and shrinks to 3 while it is written to") {
  World world(31);
  ModelWriter writer(world);
  world.start(0, false);
  writer.write(200);
  for (int n = 1; n < 5; ++n) {
    world.start(n, true);
    bool settled = world.loop.run_until(
        [&] {
          writer.write(1);
          return world.settled(static_cast<size_t>(n) + 1);
        },
        300s);
    REQUIRE(settled);
    EXPECT(writer.missing(false) == 0);
  }
  REQUIRE(world.loop.run(world.at(2).planner().apply({{"n4", "n0"}, {}, true})));
  REQUIRE(world.loop.run_until([&] { return writer.write(1), world.settled(3); }, 300s));
  EXPECT(writer.missing(false) == 0);
  world.loop.run_for(120s);
  EXPECT(leftovers(world) == 0);
  EXPECT(world.at(4).mover().leaving() == 0);
  EXPECT(writer.acked() > 400);
}

TEST_CASE("a drained node has not handed a partition over while it has a hint for it") {
  World world(31);
  for (int n = 0; n < 4; ++n) {
    world.start(n, n > 0);
    REQUIRE(world.loop.run_until([&] { return world.settled(static_cast<size_t>(n) + 1); }, 300s));
  }
  const auto hint = [](PartitionId p) { return hint_key({TableId::kAvailableUploads, p, "key"}); };
  const size_t partitions = world.at(3).layout()->current.partitions();
  for (size_t p = 0; p < partitions; ++p) world.kv(3).rows[hint(p)] = "x";
  REQUIRE(world.loop.run(world.at(2).planner().apply({{"n3"}, {}, true})));
  REQUIRE(world.loop.run_until([&] { return world.settled(3); }, 300s));
  world.loop.run_for(120s);
  EXPECT(world.at(3).mover().leaving() == partitions);  // also those that it never stored
  for (size_t p = 0; p < partitions; ++p) world.kv(3).rows.erase(hint(p));
  EXPECT(world.at(3).mover().leaving() == 0);

  // A write that arrives after the hand-over reopens it. A member has nothing to hand over.
  for (const int n : {2, 3}) world.kv(n).rows[hint(7)] = world.kv(n).rows[hint(7) + "2"] = "x";
  EXPECT(world.at(3).mover().leaving() == 1);
  EXPECT(world.at(2).mover().leaving() == 0);
}

TEST_CASE("a dead node is removed, and a wiped one takes its old place by itself") {
  World world(32);
  ModelWriter writer(world);
  world.start(0, false);
  for (int n = 1; n < 4; ++n) world.start(n, true);
  REQUIRE(world.run_until_settled(4));
  writer.write(400);
  world.stop(3);
  writer.write(50);
  REQUIRE(world.loop.run(world.at(1).planner().apply({{"n3"}, {}, true})));
  REQUIRE(world.run_until_settled(3));
  EXPECT(writer.missing(false) == 0);
  // Node 2 loses everything; node 9 comes with its name.
  world.stop(2);
  writer.write(50);
  world.start(9, true, "n2");
  REQUIRE(world.loop.run_until(
      [&] {
        return writer.write(1),
               world.at(0).layout()->current.find(World::id(9)) && world.settled(3);
      },
      300s));
  EXPECT(writer.missing(false) == 0);
  EXPECT(world.at(0).layout()->has_departed(World::id(2)));
  // The old one turns up again: it is told, purges and waits.
  set_log_level("off");
  world.start(2, true);
  world.loop.run_for(120s);
  set_log_level("info");
  EXPECT(world.settled(3));
  EXPECT(leftovers(world) == 0);
}

TEST_CASE("other zones and capacities change the layout") {
  World world(33);
  ModelWriter writer(world);
  world.start(0, false);
  for (int n = 1; n < 5; ++n) world.start(n, true);
  REQUIRE(world.run_until_settled(5));
  writer.write(300);
  auto held = [&](int n) {
    size_t count = 0;
    for (PartitionId p = 0; p < 256; ++p)
      count += world.at(0).layout()->current.tenure(p, World::id(n)).has_value();
    return count;
  };
  size_t before = held(4);
  world.stop(4);
  world.zone_and_capacity[4] = {"z9", 4ull << 30};
  world.start(4, true);
  REQUIRE(world.loop.run_until(
      [&] {
        return world.at(0).layout()->current.find(World::id(4))->zone == "z9" && world.settled(5);
      },
      300s));
  EXPECT(held(4) > before + 30);
  EXPECT(writer.missing(false) == 0);
}

TEST_CASE("without auto_layout a plan shows what would move, and apply does it") {
  World world(34);
  ModelWriter writer(world);
  world.auto_layout = false;
  world.start(0, false);
  world.start(1, true);
  writer.write(100);
  world.loop.run_for(60s);
  EXPECT(world.at(0).layout()->epoch == 1);
  auto plan = world.loop.run(world.at(0).planner().plan({}));
  REQUIRE(plan);
  EXPECT(plan->moves == 256);
  EXPECT(plan->bytes == 256 * 1000);
  REQUIRE(plan->what.size() == 1);
  EXPECT(plan->problems.empty());
  REQUIRE(world.loop.run(world.at(0).planner().apply({})));
  EXPECT(world.loop.run(world.at(0).planner().apply({})).is(ErrorCode::kConflict));
  EXPECT(world.run_until_settled(2));
  EXPECT(writer.missing(true) == 0);
  EXPECT(world.loop.run(world.at(0).planner().plan({})).is(ErrorCode::kInvalid));
}

TEST_CASE("a new node that dies while it joins never stops the cluster") {
  World world(35);
  ModelWriter writer(world);
  world.start(0, false);
  writer.write(100);
  world.start(1, true);
  REQUIRE(world.loop.run_until([&] { return world.at(0).layout()->joint(); }, 60s));
  world.stop(1);
  REQUIRE(world.run_until_settled(1));
  size_t before = writer.acked();
  writer.write(50);
  EXPECT(writer.acked() > before + 20);
  world.start(1, true);
  REQUIRE(world.run_until_settled(2, 600s));
  EXPECT(writer.missing(true) == 0);
}

namespace {

// Nodes 0 to 3, with 800 MiB of data.
struct FilledWorld : World {
  FilledWorld() : World(43) {
    start(0, false);
    for (int n = 1; n < 4; ++n) start(n, true);
    REQUIRE(run_until_settled(4));
    for (int n = 0; n < 4; ++n) put_row(n);
    for (PartitionId p = 0; p < 16; ++p) heavy.insert(p * 15);
  }
  bool is_member(int n) { return at(0).layout()->current.find(id(n)) != nullptr; }
  bool is_joint() { return at(0).layout()->joint(); }
  // Node 4 passes the check of its space, and then takes no block.
  void begin_endless_join(ErrorCode error) {
    block_errors[4] = error;
    start(4, true);
    REQUIRE(loop.run_until([&] { return is_joint(); }, 1min));
    loop.run_for(1min);
    REQUIRE(is_joint());
  }
};

}  // namespace

TEST_CASE_FIXTURE(FilledWorld, "a node without space does not join, and holds up no other one") {
  free_bytes[4] = 100 * kMiB;
  start(4, true);
  start(5, true);
  EXPECT_FALSE(loop.run_until([&] { return at(0).layout()->member(id(4)) != nullptr; }, 5min));
  EXPECT((is_member(5) && !is_joint()));
  EXPECT(at(0).planner().candidates().at(0).lacks_space);
  EXPECT(loop.run(at(0).planner().plan({}))
             .value()
             .problems.at(0)
             .starts_with("n4 does not have enough free space"));
  stop(4);
  free_bytes.clear();
  start(4, true);
  EXPECT(run_until_settled(6));
}

TEST_CASE_FIXTURE(FilledWorld, "restoring the copies of a lost node interrupts a join") {
  begin_endless_join(ErrorCode::kUnavailable);
  stop(3);
  SUBCASE("by a replacement") { start(9, true, "n3"); }
  SUBCASE("by a removal") {
    EXPECT(loop.run(at(1).planner().apply({{"n2"}, {}, true})).is(ErrorCode::kConflict));
    REQUIRE(loop.run(at(1).planner().apply({{"n3"}, {}, true})));
  }
  REQUIRE(loop.run_until([&] { return !is_member(3); }, 1min));
  EXPECT_FALSE(is_member(4));
  block_errors.clear();
  EXPECT(loop.run_until([&] { return is_member(4); }, 5min));
}

TEST_CASE_FIXTURE(FilledWorld, "a removal that would restore no copies waits for a join") {
  REQUIRE(loop.run(at(0).planner().apply({{"n3"}, {}, true})));
  REQUIRE(run_until_settled(3));
  begin_endless_join(ErrorCode::kUnavailable);
  stop(2);
  EXPECT(loop.run(at(1).planner().apply({{"n2"}, {}, true})).is(ErrorCode::kConflict));
}

TEST_CASE_FIXTURE(FilledWorld, "a join that has run out of space is reverted when a member fails") {
  begin_endless_join(ErrorCode::kNoSpace);
  stop(3);
  EXPECT(loop.run_until([&] { return !is_joint(); }, 1min));
}

TEST_CASE("an operator takes a change back") {
  World world(36);
  ModelWriter writer(world);
  world.start(0, false);
  for (int n = 1; n < 3; ++n) world.start(n, true);
  REQUIRE(world.run_until_settled(3));
  writer.write(100);
  REQUIRE(world.loop.run(world.at(1).planner().apply({{"n2"}, {}, true})));
  REQUIRE(world.loop.run(world.at(1).leader().revert()));
  EXPECT(world.run_until_settled(3));
  EXPECT_FALSE(world.at(0).layout()->has_departed(World::id(2)));
  EXPECT(writer.missing(false) == 0);
}

TEST_CASE("nodes that die and come back at any time of a change lose nothing") {
  set_log_level("off");
  for (uint64_t seed = 1; seed <= 25; ++seed) {
    CAPTURE(seed);
    World world(1000 + seed);
    ModelWriter writer(world);
    world.loss = 0.03;
    world.start(0, false);
    for (int n = 1; n < 5; ++n) world.start(n, true);
    REQUIRE(world.run_until_settled(5));
    writer.write(200);
    std::set<int> down;
    std::vector<std::string> members = {"n0", "n1", "n2", "n3", "n4"};
    for (int round = 0; round < 12; ++round) {
      auto nodes = world.running();
      int at = nodes[world.rng.below(nodes.size())];
      std::string name = "n" + std::to_string(world.rng.below(5));
      uint64_t what = world.rng.below(4);
      // At most one is down at a time: then each partition keeps a live quorum.
      if (what == 0 && down.empty()) {
        down.insert(at);
        world.stop(at);
      } else if (what == 1 && !down.empty()) {
        world.start(*down.begin(), *down.begin() != 0);
        down.clear();
      } else if (what == 2 && world.at(at).layout()->current.members.size() > 3) {
        (void)world.loop.run(world.at(at).planner().apply({{name}, {}, true}));
      } else {
        (void)world.loop.run(world.at(at).planner().apply({{}, {name}, true}));
      }
      for (uint64_t i = world.rng.below(60); i > 0; --i) {
        writer.write(1);
        world.loop.run_for(Duration(world.rng.below(400'000'000)));
      }
    }
    for (int n : down) world.start(n, n != 0);
    world.loss = 0;
    bool settled = world.loop.run_until(
        [&] {
          auto state = world.at(0).layout();
          return !state->joint() && world.settled(state->current.members.size());
        },
        3000s);
    REQUIRE(settled);
    EXPECT(writer.missing(false) == 0);
    world.loop.run_for(200s);
    EXPECT(leftovers(world) == 0);
    EXPECT(writer.missing(false) == 0);
    EXPECT(writer.acked() > 200);
  }
  set_log_level("info");
}

TEST_CASE("a change is complete only when each partition is settled and on a quorum of the new") {
  World world(37);
  world.start(0, false);
  for (int n = 1; n < 3; ++n) world.start(n, true);
  REQUIRE(world.run_until_settled(3));
  ChangeInput in;
  in.state = *world.at(0).layout();
  in.state.epoch = 9;
  std::vector<Member> members = in.state.current.members;
  members.push_back({World::id(7), "n7", "z7", 1 << 30});
  in.state.next = *assign_layout(&in.state.current, members, 256, 9);
  EXPECT_FALSE(judge_change(in).safe);
  NodeReport done{9, true, std::vector<uint8_t>(256, kRowsHere | kBlocksHere), ""};
  for (const Member& member : members) in.reports[member.id] = done;
  EXPECT_FALSE(judge_change(in).safe);  // nobody has settled anything
  in.reports[World::id(7)].partitions.assign(256, kRowsHere | kBlocksHere | kSettled);
  ChangeVerdict verdict = judge_change(in);
  EXPECT(verdict.whole);
  EXPECT(verdict.view.moves() == verdict.view.moves_done());
  // One partition of a node that is up lacks its blocks: safe, but not whole.
  PartitionId changed = moves_of(in.state.current, *in.state.next)[0].partition;
  in.reports[World::id(7)].partitions[changed] = kRowsHere | kSettled;
  EXPECT(judge_change(in).safe);
  EXPECT_FALSE(judge_change(in).whole);
  in.away.insert(World::id(7));
  EXPECT(judge_change(in).whole);
  // Two of three lack them: not safe, whoever is away.
  for (const NodeId& node : in.state.next->replicas(changed))
    in.reports[node].partitions[changed] = kRowsHere | kSettled;
  EXPECT_FALSE(judge_change(in).safe);
  for (auto& [id, report] : in.reports) report.control = false;
  in.empty = true;
  EXPECT_FALSE(judge_change(in).safe);
}

TEST_CASE("reports and views survive their byte form; damaged ones are refused") {
  NodeReport report{7, true, {1, 2, 3}, "why"};
  auto back = decode_node_report(encode(report));
  REQUIRE(back);
  EXPECT(back->partitions == report.partitions);
  EXPECT(back->error == "why");
  ChangeView view;
  view.epoch = 3;
  view.nodes.push_back({World::id(1), true, 5, 4, 3, 2, "slow"});
  view.left_ms = 77;
  view.waits = "x";
  std::string bytes = encode(view);
  auto shown = decode_change_view(bytes);
  REQUIRE(shown);
  EXPECT(shown->nodes[0].moves_done == 4);
  EXPECT(shown->left_ms == 77);
  for (size_t cut = 0; cut < bytes.size(); ++cut)
    EXPECT_FALSE(decode_change_view(bytes.substr(0, cut)));
}

TEST_CASE("heavy partitions are rebalanced when the operator asks, and not during a replacement") {
  World world(41);
  world.start(0, false);
  for (int n = 1; n < 4; ++n) world.start(n, true);
  REQUIRE(world.run_until_settled(4));
  const auto is_on_first = [&](PartitionId p) {
    return world.at(0).layout()->tenure(p, World::id(0)).has_value();
  };
  for (PartitionId p = 1; world.heavy.size() < 8; ++p)
    if (is_on_first(p)) world.heavy.insert(p);
  // Nodes 0 and 3 share a zone. With larger disks in the other zones, they are the limit.
  for (const int n : {1, 2}) {
    world.stop(n);
    world.zone_and_capacity[n + 3] = {"z" + std::to_string(n), 2 * kGiB};
    world.start(n + 3, true, "n" + std::to_string(n));
    REQUIRE(world.loop.run_until(
        [&] { return world.settled(4) && world.at(0).layout()->member(World::id(n + 3)); }, 1h));
  }
  world.loop.run_for(60s);
  EXPECT(std::ranges::count_if(world.heavy, is_on_first) == 8);
  REQUIRE(world.loop.run(world.at(3).planner().apply({})));
  REQUIRE(world.run_until_settled(4));
  EXPECT(std::ranges::count_if(world.heavy, is_on_first) == 4);
  EXPECT(world.loop.run(world.at(3).planner().apply({})).is(ErrorCode::kInvalid));
}

TEST_CASE("a node that loses blocks during a change withdraws its report and fetches them again") {
  World world(42);
  world.start(0, false);
  world.put_row(0);
  const std::string key = FakeData::key_of(TableId::kBlockIndex, 0, "block");
  world.kv(0).rows[key] = "x";
  world.start(1, true);
  const auto reports_blocks = [&] {
    const NodeReport report = world.at(1).mover().report();
    return !report.partitions.empty() && (report.partitions[0] & kBlocksHere) != 0;
  };
  REQUIRE(world.loop.run_until(reports_blocks, 60s));
  world.data(1).lose_blocks(0);
  EXPECT_FALSE(reports_blocks());
  REQUIRE(world.run_until_settled(2));
  EXPECT(world.kv(1).rows.contains(key));
}

TEST_CASE("a change does not end on the last report of an offline node") {
  World world(44);
  world.level = kErasureLevel;
  world.start(0, false);
  for (int n = 1; n < 3; ++n) world.start(n, true);
  REQUIRE(world.run_until_settled(3));
  for (int n = 0; n < 3; ++n) world.put_row(n);
  // The new node has a column of its own, so the change needs its blocks.
  world.wants_columns = true;
  REQUIRE(world.loop.run_until([&] { return world.at(0).layout()->current.has_columns(); }, 1h));
  world.block_errors[1] = ErrorCode::kUnavailable;
  world.start(3, true);
  world.loop.run_for(2min);
  const ChangeView::Node shown = world.at(0).mover().view()->nodes.at(3);
  REQUIRE((shown.moves > 0 && shown.moves_done == shown.moves));
  world.cut_off.insert(3);
  for (PartitionId p = 0; p < 256; ++p) world.data(3).lose_blocks(p);
  world.block_errors.clear();
  world.loop.run_for(5min);
  EXPECT(world.at(0).layout()->joint());
  world.cut_off.clear();
  EXPECT(world.run_until_settled(4));
}

TEST_CASE("progress and the estimate follow the bytes of a partition that is still moving") {
  std::vector<Member> members{{World::id(0), "n0", "z0", kGiB}};
  ChangeInput in;
  in.state.current = assign_layout(nullptr, members, 1).value();
  members.push_back({World::id(1), "n1", "z1", kGiB});
  in.state.next = assign_layout(&in.state.current, members, 1, 2).value();
  in.sizes[World::id(0)] = {{100 * kGiB, 100 * kGiB, 100}};
  const auto with_arrived = [&](uint64_t gib) {
    const PartitionSizes held{{100 * kGiB, gib * kGiB, 100}};
    in.sizes[World::id(1)] = decode_partition_sizes(encode(held), 1);
    return judge_change(in);
  };
  EXPECT(estimate_left_ms(with_arrived(0), 0, 1000) == 0);
  EXPECT(with_arrived(25).view.bytes_done() == 25 * kGiB);
  EXPECT((estimate_left_ms(with_arrived(25), 0, 1000) + 5) / 10 == 300);
  // A leader that took over at 50 GiB.
  const double before = with_arrived(50).work_done;
  EXPECT((estimate_left_ms(with_arrived(60), before, 1000) + 5) / 10 == 400);
  const PartitionSize of_older_release = decode_partition_sizes("\x07", 1).front();
  EXPECT((of_older_release.bytes == 7 && of_older_release.objects == 0));
}

TEST_CASE("a former replica keeps its data for reads that began under the old layout") {
  World world(38);
  for (int n = 0; n < 3; ++n) world.start(n, n > 0);
  REQUIRE(world.run_until_settled(3));
  ModelWriter(world).write(100);
  world.start(3, true);
  REQUIRE(world.run_until_settled(4, 1h));
  const size_t kept = leftovers(world);
  world.loop.run_for(kPurgeAfter / 2);
  EXPECT((kept > 0 && leftovers(world) == kept));
  world.loop.run_for(200s);
  EXPECT(leftovers(world) == 0);
}

TEST_CASE("with erasure coding a change waits for the blocks of an offline new replica") {
  std::vector<Member> members;
  for (int n = 0; n < 4; ++n)
    members.push_back({World::id(n), "n" + std::to_string(n), "z" + std::to_string(n), 1 << 30});
  ChangeInput in;
  in.state.epoch = 2;
  in.state.current = *assign_layout(nullptr, {members.begin(), members.end() - 1}, 256, 1);
  number_columns(Layout(), in.state.current);
  in.state.next = *assign_layout(&in.state.current, members, 256, 2);
  number_columns(in.state.current, *in.state.next);
  for (const Member& member : members)
    in.reports[member.id] = {2, true, std::vector<uint8_t>(256, kRowsHere | kBlocksHere | kSettled),
                             ""};
  EXPECT(judge_change(in).safe);
  in.reports[World::id(3)].partitions.assign(256, kRowsHere | kSettled);
  in.away.insert(World::id(3));
  EXPECT_FALSE(judge_change(in).safe);
}
