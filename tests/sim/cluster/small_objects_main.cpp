// small_objects: scenarios for bodies that move from their rows into segments.
//
//   small_objects [--seeds N]
#include <sodium.h>

#include <cstdlib>

#include "base/core/log.h"
#include "store/meta/body_rows.h"
#include "tests/sim/cluster/three_nodes.h"

#define EXPECT(condition) c.expect((condition), #condition)

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr size_t kBodyBytes = 2000;
// A commit notice may overtake its row, which is then marked by the next comparison.
constexpr Duration kMovedWithin = 30min;

struct SmallObjects : ThreeNodes {
  explicit SmallObjects(uint64_t seed) : ThreeNodes(seed, Trace::Print::kNothing) {}

  void fill(int count, size_t bytes = kBodyBytes) {
    CHECK(form());
    loop.run_for(40s);
    for (int i = 0; i < count; ++i) expect(put(i, bytes), "a PUT succeeds");
  }
  Task<Status> read(size_t node, int number, size_t bytes) {
    GetRequest request;
    request.bucket = bucket, request.key = key(number);
    CO_TRY(const GetResult got, co_await at(node).objects().get(std::move(request), soon(node)));
    ChunkCheck check({{number + 1, 0, bytes}});
    while (!check.complete()) {
      CO_TRY(const Blob piece, co_await got.body->next());
      if (piece.empty() || !check.take(piece.view())) co_return fail(ErrorCode::kInvalid);
    }
    co_return Status();
  }
  bool reads_all(size_t node, int count, size_t bytes = kBodyBytes) {
    for (int i = 0; i < count; ++i)
      if (!loop.run(read(node, i, bytes))) return false;
    return true;
  }
  size_t body_rows(size_t node) const {
    size_t count = 0;
    constexpr TableId kTable = TableId::kAttachments;
    for (auto row = at(node).kv().scan(table_begin(kTable), table_end(kTable)); row->valid();
         row->next())
      ++count;
    return count;
  }
  bool has_moved(size_t count) const {
    for (size_t node = 0; node < kNodes; ++node)
      if (!nodes[node]->serving() || body_rows(node) > 0 || blocks_of(node).size() != count)
        return false;
    return true;
  }
  bool has_packed_rows(size_t node) const {
    const auto& stored = nodes[node]->rows.rows;
    return !stored.empty() && stored.begin()->first < table_end(TableId::kTemplates);
  }
  bool is_complete(size_t node) const {
    if (!nodes[node]->serving()) return false;
    const BlockGaps gaps = at(node).storage().blocks().repair().checks().gaps();
    return gaps.unchecked.empty() && gaps.lacking.empty();
  }
  void cut_power() {
    for (auto& node : nodes) node->crash(SimNode::Crash::kPower);
    for (auto& node : nodes) node->start();
    expect(loop.run_until([this] { return is_caught_up(); }, kWithin), "the nodes catch up");
  }
  void stop_and_empty_segments(size_t node) {
    loop.run(nodes[node]->stop());
    for (const std::string& path : nodes[node]->host.disk.paths())
      if (path.ends_with(".seg")) nodes[node]->host.disk.cut_file(path, kSegmentHeaderBytes);
  }
};

void bodies_move_and_are_reclaimed(SmallObjects& c) {
  for (auto& node : c.nodes) node->config.reclaim_delay = 2s, node->reclaim_pause = 2s;
  c.fill(300);
  EXPECT(c.loop.run_until([&] { return c.has_moved(300); }, kMovedWithin));
  EXPECT(c.reads_all(2, 300));
  for (int i = 0; i < 300; ++i) EXPECT(c.put(i, kRowBodyBytesMax));
  c.loop.run_for(1min);
  EXPECT(c.blocks_of(2).empty() && c.body_rows(2) == 300);
  EXPECT(c.reads_all(2, 300, kRowBodyBytesMax));
}

// Each node loses power as soon as the body's row is gone, so no other copy can stand in.
void a_power_cut_during_the_move_loses_nothing(SmallObjects& c) {
  c.fill(0);
  for (int i = 0; i < 20; ++i) {
    EXPECT(c.put(i, kBodyBytes));
    c.loop.run_for(50ms);
    const auto cut_those_that_moved = [&c] {
      for (size_t node = 0; node < ThreeNodes::kNodes; ++node)
        if (c.nodes[node]->serving() && c.body_rows(node) == 0 &&
            c.at(node).kv().durable_sequence() >= c.at(node).kv().awaited_version())
          c.nodes[node]->crash(SimNode::Crash::kPower);
      return std::ranges::none_of(c.nodes, [](const auto& node) { return node->serving(); });
    };
    // A node that has not learned of the commit by then keeps its row.
    (void)c.loop.run_until(cut_those_that_moved, 15s);
    for (auto& node : c.nodes)
      if (node->serving()) node->crash(SimNode::Crash::kPower);
    for (auto& node : c.nodes) node->start();
    EXPECT(c.loop.run_until([&] { return c.is_caught_up(); }, ThreeNodes::kWithin));
    c.loop.run_for(20s);
  }
  EXPECT(c.reads_all(0, 20));
}

void an_upgrade_converts_old_bodies(SmallObjects& c) {
  constexpr int kCount = 1200;
  for (auto& node : c.nodes) node->release = kMovedBodiesLevel - 1;
  c.fill(kCount);
  for (size_t node = 0; node < ThreeNodes::kNodes; ++node) {
    c.loop.run_for(1min);
    EXPECT(c.body_rows(0) == kCount && c.blocks_of(0).empty());  // a rollback is still possible
    EXPECT(c.loop.run(c.at(node).kv().fold()).has_value());
    EXPECT(!c.has_packed_rows(node));
    c.loop.run(c.nodes[node]->stop());
    c.nodes[node]->release = kMovedBodiesLevel, c.nodes[node]->start();
  }
  const auto is_halfway = [&c] { return c.segments(0).index().live_bytes() > kCount * 800; };
  EXPECT(c.loop.run_until([&] { return c.nodes[0]->serving() && is_halfway(); }, 5min));
  EXPECT(c.body_rows(0) > 0);
  c.cut_power();
  EXPECT(c.loop.run_until([&] { return c.has_moved(kCount); }, 5min));
  EXPECT(c.reads_all(0, kCount));
}

void heads_are_packed(SmallObjects& c) {
  c.fill(100);
  for (size_t node = 0; node < ThreeNodes::kNodes; ++node)
    EXPECT(c.loop.run(c.at(node).kv().fold()).has_value() && c.has_packed_rows(node));
  c.cut_power();
  EXPECT(c.loop.run_until([&] { return c.is_caught_up(); }, ThreeNodes::kWithin));
  EXPECT(c.reads_all(0, 100));
}

void lost_bodies_are_fetched_before_the_node_is_complete(SmallObjects& c) {
  c.fill(100);
  EXPECT(c.loop.run_until([&] { return c.has_moved(100); }, kMovedWithin));
  c.stop_and_empty_segments(2), c.nodes[2]->start();
  EXPECT(c.loop.run_until([&] { return c.is_complete(2); }, 5min));
  EXPECT(c.has_moved(100));
}

void a_body_that_all_have_lost_is_an_error(SmallObjects& c) {
  c.fill(1);
  EXPECT(c.loop.run_until([&] { return c.has_moved(1); }, kMovedWithin));
  for (size_t node = 0; node < ThreeNodes::kNodes; ++node) c.stop_and_empty_segments(node);
  for (auto& node : c.nodes) node->start();
  c.loop.run_for(3min);
  EXPECT(c.is_caught_up() && !c.is_complete(0));
  EXPECT(c.loop.run(c.read(0, 0, kBodyBytes)).is(ErrorCode::kCorrupt));
}

void a_returning_node_gets_moved_bodies(SmallObjects& c) {
  c.fill(0);
  c.loop.run(c.nodes[2]->stop());
  for (int i = 0; i < 100; ++i) EXPECT(c.put(i, kBodyBytes));
  c.loop.run_for(20s);
  EXPECT(c.body_rows(0) == 0 && c.body_rows(1) == 0);
  c.nodes[2]->start();
  EXPECT(c.loop.run_until([&] { return c.is_caught_up() && c.is_complete(2); }, 5min));
  EXPECT(c.body_rows(2) + c.blocks_of(2).size() == 100);
}

// The nodes that accept the new tags do not send the body.
void a_body_follows_a_head_that_came_without_it(SmallObjects& c) {
  c.fill(0);
  const NodeId lagging = c.nodes[2]->id;
  bool misses_the_put = true;
  c.net.script = [&](const NodeId&, const NodeId& to, bool reply, const std::string& head) {
    const bool drops = misses_the_put && !reply && to == lagging && decode_request(head);
    return drops ? std::optional(std::vector<Duration>()) : std::nullopt;
  };
  EXPECT(c.put(0, kBodyBytes));
  c.loop.run_for(10s);
  misses_the_put = false;
  const std::map<std::string, std::string> tags{{"a", "b"}};
  EXPECT(c.loop.run(c.at(0).objects().set_tags(c.bucket, ThreeNodes::key(0), {}, tags, c.soon()))
             .has_value());
  EXPECT(c.loop.run_until([&] { return c.has_moved(1); }, kMovedWithin));
  c.net.script = {};
}

void an_uncommitted_body_stays_a_row(SmallObjects& c) {
  c.fill(1);
  EXPECT(c.loop.run_until([&] { return c.has_moved(1); }, kMovedWithin));
  c.net.script = [](const NodeId&, const NodeId&, bool reply, const std::string& head) {
    const auto request = decode_request(head);
    const bool drops = !reply && request && (*request)->verb() == Verb::kAccept;
    return drops ? std::optional(std::vector<Duration>()) : std::nullopt;
  };
  EXPECT(!c.put(0, kBodyBytes));
  c.loop.run_for(20s);
  EXPECT(c.body_rows(0) + c.body_rows(1) + c.body_rows(2) > 0);
  c.net.script = {};
  EXPECT(c.reads_all(0, 1));
}

void a_body_stays_a_row_while_no_segment_takes_it(SmallObjects& c) {
  c.fill(0);
  for (size_t node = 0; node < ThreeNodes::kNodes; ++node) c.loop.run(c.segments(node).close());
  EXPECT(c.put(0, kBodyBytes));
  c.loop.run_for(20s);
  EXPECT(c.body_rows(0) == 1 && c.body_rows(1) == 1 && c.reads_all(2, 1));
}

struct Scenario {
  const char* name;
  void (*run)(SmallObjects&);
};
constexpr Scenario kScenarios[] = {
    {"move and reclaim", bodies_move_and_are_reclaimed},
    {"power cut", a_power_cut_during_the_move_loses_nothing},
    {"upgrade", an_upgrade_converts_old_bodies},
    {"packed heads", heads_are_packed},
    {"lost on one node", lost_bodies_are_fetched_before_the_node_is_complete},
    {"lost on all nodes", a_body_that_all_have_lost_is_an_error},
    {"returning node", a_returning_node_gets_moved_bodies},
    {"head without body", a_body_follows_a_head_that_came_without_it},
    {"uncommitted head", an_uncommitted_body_stays_a_row},
    {"no segment", a_body_stays_a_row_while_no_segment_takes_it}};

bool passes(const Scenario& scenario, uint64_t seed) {
  SmallObjects cluster(seed);
  scenario.run(cluster);
  fmt::print("{} seed {}, {} {}\n", cluster.wrong.empty() ? "ok  " : "FAIL", seed, scenario.name,
             cluster.wrong);
  return cluster.wrong.empty();
}

}  // namespace
}  // namespace covey::sim

int main(int argc, char** argv) {
  covey::sim::use_seeded_sodium();
  if (sodium_init() < 0) return 2;
  covey::set_log_level("off");
  bool good = true;
  for (uint64_t seed = argc > 2 ? std::strtoull(argv[2], nullptr, 10) : 1; seed > 0; --seed)
    for (const auto& scenario : covey::sim::kScenarios) good = passes(scenario, seed) && good;
  return good ? 0 : 1;
}
