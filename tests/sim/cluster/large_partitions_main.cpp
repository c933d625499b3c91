// large_partitions: scenarios for checkpoints, change logs, the audit and expiring refusals. A few
// objects make a partition large here. With seeded bugs, each scenario must also catch its bug.
//
//   large_partitions [SEEDS]
#include <sodium.h>

#include <cstdlib>
#include <set>

#include "base/core/log.h"
#include "base/core/seeded_bug.h"
#include "store/block/block_rows.h"
#include "store/erasure/service.h"
#include "store/sync/due_time.h"
#include "tests/sim/cluster/three_nodes.h"

#define EXPECT(condition) c.expect((condition), #condition)

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr int kObjects = 160;
constexpr size_t kBodyBytes = 6000;

struct LargeCluster : ThreeNodes {
  explicit LargeCluster(uint64_t seed) : ThreeNodes(seed, Trace::Print::kNothing) {
    for (auto& node : nodes) {
      node->large_from = 4, node->sync_sizes.log_page_bytes = 200;
      node->resync_every = 2min, node->audit_pause = 24h, node->reclaim_pause = 2s;
    }
  }

  // Afterwards every node has its cursors, and full scans of the bucket's partitions are counted.
  void fill() {
    CHECK(form());
    loop.run_for(40s);
    put_range(0, kObjects);
    loop.run_for(130s);
    for (const auto& [block, bytes] : blocks_of(0)) homes.insert(block.home);
    net.on_arrival([this](const NodeId&, const NodeId&, uint8_t service, std::string_view head) {
      if (static_cast<PeerService>(service) == PeerService::kSync) {
        const auto rows = decode_sync_request(head);
        scans += rows && rows->verb == SyncVerb::kCompare && homes.contains(rows->partition);
      } else if (static_cast<PeerService>(service) == PeerService::kBlock) {
        const auto list = decode_block_message(head);
        scans += list && list->kind == BlockMessageKind::kList && !list->after &&
                 homes.contains(list->home);
      }
    });
  }
  void put_range(int first, int count, size_t bytes = kBodyBytes) {
    for (int i = first; i < first + count; ++i) expect(put(i, bytes), "a PUT succeeds");
  }
  void remove_range(int first, int count) {
    for (int i = first; i < first + count; ++i) {
      DeleteRequest request;
      request.bucket = bucket, request.key = key(i);
      expect(loop.run(at(0).objects().remove(request, soon())).has_value(), "a DELETE succeeds");
    }
  }
  void drop_requests(std::function<bool(const NodeId& to, const std::string& head)> drops) {
    net.script = [drops = std::move(drops)](const NodeId&, const NodeId& to, bool reply,
                                            const std::string& head) {
      return !reply && drops(to, head) ? std::optional(std::vector<Duration>()) : std::nullopt;
    };
  }
  void drop_verbs(std::set<Verb> verbs) {
    drop_requests([verbs = std::move(verbs)](const NodeId&, const std::string& head) {
      const auto request = decode_request(head);
      return request && verbs.contains((*request)->verb());
    });
  }

  void stop(size_t node) { loop.run(nodes[node]->stop()), loop.run_for(5s); }
  // Returns at the first moment at which all nodes claim to have everything.
  void start(size_t node) {
    nodes[node]->start();
    wait_healthy();
  }
  void wait_healthy() {
    const auto is_complete = [](const auto& one) {
      const BlockGaps gaps = one->now()->storage().blocks().repair().checks().gaps();
      return gaps.unchecked.empty() && gaps.lacking.empty();
    };
    const auto is_healthy = [&] {
      return is_caught_up() && std::ranges::all_of(nodes, is_complete);
    };
    expect(loop.run_until(is_healthy, kWithin), "the cluster becomes healthy");
  }
  // That closes the active segments, so that compaction can take them.
  void restart_all() {
    for (size_t node = 0; node < kNodes; ++node) stop(node), start(node);
    loop.run_for(40s);
  }

  size_t rows(size_t node, TableId table) const {
    size_t count = 0;
    for (auto row = at(node).kv().scan(table_begin(table), table_end(table)); row->valid();
         row->next())
      ++count;
    return count;
  }
  std::map<std::string, Rank> heads(size_t node) const {
    std::map<std::string, Rank> ranks;
    auto row = at(node).kv().scan(table_begin(TableId::kHeads), table_end(TableId::kHeads));
    for (; row->valid(); row->next())
      ranks[std::string(row->key())] = view_entry(row->value())->rank;
    return ranks;
  }

  std::set<PartitionId> homes;
  size_t scans = 0;
};

void clean_restarts_scan_nothing(LargeCluster& c) {
  for (auto& node : c.nodes) node->config.reclaim_delay = 2s;
  c.fill();
  c.remove_range(0, 10);
  c.loop.run_for(20s);
  const uint64_t live = c.segments(2).index().live_bytes();
  const uint64_t dead = c.segments(2).index().dead_bytes();
  c.restart_all(), c.restart_all();
  EXPECT(c.scans == 0 && c.segments(2).watch().uses_checkpoint());
  EXPECT(c.segments(2).index().live_bytes() == live);
  EXPECT(c.segments(2).index().dead_bytes() == dead && dead > 0);
}

void missed_writes_arrive_before_healthy(LargeCluster& c) {
  c.fill();
  c.stop(2);
  c.put_range(kObjects - 10, 30), c.put_range(0, 10, 100), c.remove_range(10, 10);
  for (int i = kObjects; i < kObjects + 5; ++i) {  // renames
    CopyRequest copy;
    copy.source_bucket = copy.bucket = c.bucket;
    copy.source_key = ThreeNodes::key(i), copy.key = ThreeNodes::key(-i);
    EXPECT(c.loop.run(c.at(0).objects().copy(copy, c.soon())).has_value());
    c.remove_range(i, 1);
  }
  c.drop_requests([&c](const NodeId& to, const std::string& head) {  // no owed copy is delivered
    const auto message = decode_block_message(head);
    return to == c.nodes[2]->id && message && message->kind == BlockMessageKind::kHas;
  });
  c.start(2);
  EXPECT(c.heads(2) == c.heads(0) && c.blocks_of(2) == c.blocks_of(0));
  EXPECT(c.rows(2, TableId::kAttachments) == 10);
  EXPECT(c.scans == 0);
}

void a_block_out_of_reach_is_not_healthy(LargeCluster& c) {
  c.fill();
  BlockChecks& checks = c.at(2).storage().blocks().repair().checks();
  const auto is_complete = [&] {
    return checks.gaps().unchecked.empty() && checks.gaps().lacking.empty();
  };
  c.net.script = [&c](const NodeId& from, const NodeId& to, bool reply, const std::string& head) {
    const bool drops =
        !reply && (from == c.nodes[2]->id || to == c.nodes[2]->id) && decode_block_message(head);
    return drops ? std::optional(std::vector<Duration>()) : std::nullopt;
  };
  c.put_range(kObjects, 1);
  c.loop.run_for(3min);
  EXPECT(c.blocks_of(2) != c.blocks_of(0) && !is_complete());
  c.net.script = {};
  EXPECT(c.loop.run_until(is_complete, 5min));
  EXPECT(c.blocks_of(2) == c.blocks_of(0) && c.scans == 0);
}

// Node 2 misses writes that the others know only from their journals.
void power_cuts_scan_nothing(LargeCluster& c) {
  c.fill();
  for (int round = 1; round <= 3; ++round) {
    c.put_range(round * kObjects, 20);
    c.nodes[2]->crash(SimNode::Crash::kPower);
    c.loop.run_for(10s);
    c.put_range(round * kObjects + 20, 20), c.put_range(round * 10, 5, 100);
    for (const size_t node : {0, 1}) c.nodes[node]->crash(SimNode::Crash::kPower);
    for (auto& node : c.nodes) node->start();
    c.wait_healthy();
    c.loop.run_for(40s);
    EXPECT(c.heads(2) == c.heads(0) && c.heads(1) == c.heads(0));
    EXPECT(c.scans == 0 && c.segments(2).watch().uses_checkpoint());
  }
}

void a_restart_postpones_the_coding_estimate(LargeCluster& c) {
  const auto codable = [&c] { return c.at(2).storage().erasure().figures().codable_bytes; };
  c.nodes[2]->erasure_pause = 1h;
  CHECK(c.form());
  c.put_range(0, 20, 2 * kMiB + 100);
  c.loop.run_for(20s);
  EXPECT(codable() == 0 && c.loop.run(c.at(2).kv().fold()).has_value());
  c.nodes[2]->crash(SimNode::Crash::kPower), c.nodes[2]->start();
  c.loop.run_for(30s);
  EXPECT(c.nodes[2]->serving() && codable() == 0);
  c.loop.run_for(60s);
  const uint64_t counted = codable();
  EXPECT(counted > 0 && c.loop.run(c.at(2).kv().fold()).has_value());
  c.nodes[2]->crash(SimNode::Crash::kPower), c.nodes[2]->start();
  c.loop.run_for(30s);
  EXPECT(c.nodes[2]->serving() && codable() == counted);
}

// No comparison would meet these rows again, because the cursors have passed them.
void a_power_cut_keeps_the_committed_flags(LargeCluster& c) {
  c.fill();
  EXPECT(c.loop.run(c.at(2).kv().fold()).has_value());
  c.put_range(kObjects, 3);
  for (int i = 0; i < 12; ++i) {  // an idle store would fold the flags
    save_due_time(c.at(2).kv(), c.at(2).clock(), "unused", 1h);
    c.loop.run_for(5s);
  }
  c.nodes[2]->crash(SimNode::Crash::kPower);
  c.start(2);
  for (const auto& [key, rank] : c.heads(2))
    EXPECT(view_entry((*c.at(2).kv().get(key))->bytes)->committed);
}

void a_lacking_partition_is_not_inherited(LargeCluster& c) {
  c.fill();
  c.net.script = [&c](const NodeId& from, const NodeId& to, bool reply, const std::string& head) {
    const bool drops =
        !reply && (from == c.nodes[2]->id || to == c.nodes[2]->id) && decode_block_message(head);
    return drops ? std::optional(std::vector<Duration>()) : std::nullopt;
  };
  const BlockKey lost = c.blocks_of(2).begin()->first;
  const BlockPlace place = c.segments(2).index().find(lost).value().value();
  EXPECT(
      c.segments(2).damaged().set_aside(lost, place, {ErrorCode::kCorrupt, "bad", {}}).has_value());
  c.loop.run_for(1500ms);
  c.nodes[2]->crash(SimNode::Crash::kPower), c.nodes[2]->start();
  EXPECT(c.loop.run_until([&c] { return c.nodes[2]->serving(); }, 1min));
  const BlockChecks& checks = c.at(2).storage().blocks().repair().checks();
  EXPECT(c.segments(2).watch().uses_checkpoint() && !checks.was_complete(lost.home));
}

void older_metadata_replays_the_logs(LargeCluster& c) {
  c.fill();
  c.stop(2);
  CHECK(c.loop.run(c.at(1).kv().fold()).has_value());
  const MemoryRows older = c.nodes[1]->rows;
  c.put_range(kObjects, 60);
  c.stop(1);
  c.nodes[1]->rows = older;
  c.nodes[1]->start();
  c.start(2);
  EXPECT(c.heads(2) == c.heads(1) && c.blocks_of(2) == c.blocks_of(1));
}

void a_log_without_its_pages_is_discarded(LargeCluster& c) {
  c.fill();
  c.stop(2);
  c.put_range(kObjects, 200);
  for (const size_t node : {0, 1}) {
    WriteBatch pages;
    Kv& kv = c.at(node).kv();
    for (auto page = kv.scan(table_begin(TableId::kChangeLog), table_end(TableId::kChangeLog));
         page->valid(); page->next())
      pages.erase(std::string(page->key()));
    EXPECT(!pages.empty() && kv.write_unlogged(std::move(pages)).has_value());
  }
  c.start(2);
  EXPECT(c.heads(2) == c.heads(0) && c.blocks_of(2) == c.blocks_of(0));
}

void a_shortened_file_is_noticed(LargeCluster& c) {
  c.fill();
  c.stop(2);
  for (const std::string& path : c.nodes[2]->host.disk.paths())
    if (path.ends_with(".seg")) c.nodes[2]->host.disk.cut_file(path, 20 * kBodyBytes);
  c.start(2);
  EXPECT(c.blocks_of(2) == c.blocks_of(0));
}

void a_new_log_is_not_the_old_one(LargeCluster& c) {
  c.fill();
  c.stop(2);
  c.put_range(kObjects, 20);
  for (const size_t node : {0, 1}) change_log_of(c.at(node).kv()).discard_all();
  c.loop.run_for(130s);
  c.start(2);
  EXPECT(c.heads(2) == c.heads(0));
}

void a_cursor_waits_for_rows_in_doubt(LargeCluster& c) {
  c.fill();
  c.stop(2);
  const auto before = c.heads(1);
  c.put_range(kObjects, 1);
  c.stop(0);
  WriteBatch doubt;  // as if the notice of its commit was lost
  for (const auto& [key, rank] : c.heads(1)) {
    Entry entry = *decode_entry((*c.at(1).kv().get(key))->bytes);
    entry.committed = false;
    if (!before.contains(key)) doubt.put(key, encode_entry(entry));
  }
  EXPECT(c.at(1).kv().write_unlogged(std::move(doubt)).has_value());
  c.drop_verbs({Verb::kSettle, Verb::kPrepare, Verb::kLearn, Verb::kAccept});
  c.nodes[2]->start();
  c.loop.run_for(5min);
  EXPECT(c.heads(2) != c.heads(1) && c.at(2).storage().resync_progress().behind > 0);
  c.net.script = {};
  c.start(0);
  c.loop.run_for(30s);
  EXPECT(c.heads(2) == c.heads(1));
}

void cursors_last_for_one_tenure(LargeCluster& c) {
  c.fill();
  const PartitionId home = *c.homes.begin();
  const NodeId self = c.nodes[0]->id, peer = c.nodes[1]->id;
  const auto before = c.at(0).cluster().layout();
  const LogCursors& cursors = c.at(0).storage().rows().sync().cursors();
  const auto survives = [&](const NodeId& log, const std::function<void(LayoutState&)>& change) {
    SimTopology topology(self, before);
    LogCursors copy(topology);
    copy.set(home, log, before->epoch, cursors.get(home, log));
    LayoutState after = *before;
    after.epoch += 4, change(after);
    topology.adopt(std::make_shared<LayoutState>(after));
    copy.set(home, c.nodes[2]->id, after.epoch, LogPosition());
    return copy.get(home, log) != LogPosition();
  };
  const auto leave_and_return = [&](LayoutState& state) {
    for (size_t i = 0; i < ThreeNodes::kNodes; ++i)
      if (state.current.replicas(home)[i] == self) state.current.since[home][i] = state.epoch - 1;
  };
  const auto add_columns = [](LayoutState& state) {
    state.current.columns.assign(state.current.partitions(), {0, 1, 2});
  };
  EXPECT(!survives(peer, leave_and_return) && !survives(self, leave_and_return));
  EXPECT(survives(peer, add_columns) && !survives(self, add_columns));

  c.stop(2);
  c.nodes[2]->wipe(), c.nodes[2]->start();
  EXPECT(c.loop.run_until([&] { return c.at(0).cluster().layout()->joint(); }, 10min));
  EXPECT(cursors.get(home, peer) != LogPosition() && cursors.get(home, self) != LogPosition());
  c.put_range(kObjects, 20);
  EXPECT(c.loop.run_until([&] { return c.is_caught_up(); }, 10min));
  c.loop.run_for(3min);
  EXPECT(c.heads(2) == c.heads(0) && c.blocks_of(2) == c.blocks_of(0));
}

void an_offline_reader_does_not_pin_the_log(LargeCluster& c) {
  c.fill();
  c.stop(2);
  for (int i = 0; i < 60; ++i) c.put_range(0, 1, 10);
  c.loop.run_for(3min);
  EXPECT(c.rows(0, TableId::kChangeLog) > 0);
  for (int i = 0; i < 300; ++i) c.put_range(0, 1, 10);
  c.loop.run_for(5min);
  EXPECT(c.rows(0, TableId::kChangeLog) == 0);
  c.start(2);
  EXPECT(c.heads(2) == c.heads(0));
}

void the_audit_finds_what_no_log_names(LargeCluster& c) {
  c.nodes[2]->audit_pause = 7min;
  c.fill();
  WriteBatch rot;
  rot.erase(c.heads(2).begin()->first);
  rot.erase(block_row_key(TableId::kBlockIndex, c.blocks_of(2).rbegin()->first));
  EXPECT(c.at(2).kv().write_unlogged(std::move(rot)).has_value());
  c.loop.run_for(130s);
  EXPECT(c.heads(2) != c.heads(0) && c.blocks_of(2) != c.blocks_of(0));
  c.loop.run_for(5min);
  EXPECT(c.heads(2) == c.heads(0) && c.blocks_of(2) == c.blocks_of(0));
}

void a_restart_does_not_repeat_the_audit(LargeCluster& c) {
  c.nodes[2]->audit_pause = 7min;
  c.fill();
  for (const PartitionId home : c.homes)
    save_due_time(c.at(2).kv(), c.at(2).clock(), fmt::format("audit/{}", home), 24h);
  c.stop(2), c.start(2);
  c.loop.run_for(10min);
  EXPECT(c.scans == 0);
  // The stored time is limited by the current pause, as after a wrong clock.
  c.loop.run_for(10min);
  EXPECT(c.scans > 0);
}

void tombstones_do_not_wait_for_the_audit(LargeCluster& c) {
  c.fill();
  c.put_range(kObjects, kObjects, 10), c.remove_range(kObjects, kObjects);
  c.loop.run_for(7min);
  EXPECT(c.heads(0).size() == kObjects && c.scans == 0);
}

void refusals_expire_after_compaction(LargeCluster& c) {
  for (auto& node : c.nodes) node->config.reclaim_delay = 2s;
  c.fill();
  c.remove_range(0, kObjects);
  c.loop.run_for(1min);
  EXPECT(c.rows(0, TableId::kRefused) == kObjects);
  c.restart_all();
  for (const size_t node : {0, 1, 2})
    for (const TableId table :
         {TableId::kRefused, TableId::kExpiringRefusals, TableId::kBlockIndex})
      EXPECT(c.rows(node, table) == 0);
}

void refusals_wait_for_other_replicas(LargeCluster& c) {
  c.nodes[0]->config.reclaim_delay = 2s;
  c.fill();
  c.remove_range(0, kObjects);
  c.restart_all(), c.restart_all();
  EXPECT(c.blocks_of(1).size() == kObjects && c.segments(0).index().dead_bytes() == 0);
  EXPECT(c.blocks_of(0).empty() && c.rows(0, TableId::kRefused) == kObjects);
}

void refusals_of_uncommitted_heads_stay(LargeCluster& c) {
  for (auto& node : c.nodes) node->config.reclaim_delay = 2s, node->large_from = kObjects;
  CHECK(c.form());
  c.loop.run_for(40s);
  c.drop_verbs({Verb::kCommitted});
  c.put_range(0, 20), c.remove_range(0, 20);
  c.net.script = {};
  c.restart_all(), c.restart_all();
  EXPECT(c.blocks_of(2).empty() && c.rows(2, TableId::kExpiringRefusals) == 0);
  EXPECT(c.rows(2, TableId::kRefused) > 0);
}

struct Scenario {
  const char* name;
  void (*run)(LargeCluster&);
  std::string_view bug = {};
};
constexpr Scenario kScenarios[] = {
    {"clean restarts", clean_restarts_scan_nothing},
    {"missed writes", missed_writes_arrive_before_healthy, "changelog-blocks-unchecked"},
    {"block out of reach", a_block_out_of_reach_is_not_healthy},
    {"power cuts", power_cuts_scan_nothing, "changelog-replay-unlogged"},
    {"coding estimate", a_restart_postpones_the_coding_estimate},
    {"committed flags", a_power_cut_keeps_the_committed_flags, "checkpoint-marks-lost"},
    {"lacking at the cut", a_lacking_partition_is_not_inherited, "checkpoint-keeps-incomplete"},
    {"older metadata", older_metadata_replays_the_logs},
    {"missing pages", a_log_without_its_pages_is_discarded, "changelog-damage-kept"},
    {"short file", a_shortened_file_is_noticed},
    {"new log", a_new_log_is_not_the_old_one},
    {"rows in doubt", a_cursor_waits_for_rows_in_doubt, "changelog-passes-doubts"},
    {"new layout", cursors_last_for_one_tenure, "changelog-any-tenure"},
    {"offline reader", an_offline_reader_does_not_pin_the_log},
    {"audit", the_audit_finds_what_no_log_names},
    {"audit after a restart", a_restart_does_not_repeat_the_audit},
    {"tombstones", tombstones_do_not_wait_for_the_audit},
    {"expiry", refusals_expire_after_compaction, "refusal-before-compaction"},
    {"slow replica", refusals_wait_for_other_replicas, "refusal-peers-unasked"},
    {"uncommitted heads", refusals_of_uncommitted_heads_stay, "refusal-of-uncommitted"}};

bool passes(const Scenario& scenario, uint64_t seed) {
  std::string_view bug;
#ifdef COVEY_SEEDED_BUGS
  seeded_bug = bug = scenario.bug;
#endif
  LargeCluster cluster(seed);
  scenario.run(cluster);
  const bool passed = cluster.wrong.empty() == bug.empty();
  fmt::print("{} seed {}, {} {} {}\n", passed ? "ok  " : "FAIL", seed, scenario.name, bug,
             cluster.wrong);
  return passed;
}

}  // namespace
}  // namespace covey::sim

int main(int argc, char** argv) {
  covey::sim::use_seeded_sodium();
  if (sodium_init() < 0) return 2;
  covey::set_log_level("off");
  bool good = true;
  for (uint64_t seed = argc > 1 ? std::strtoull(argv[1], nullptr, 10) : 1; seed > 0; --seed)
    for (const auto& scenario : covey::sim::kScenarios) good = passes(scenario, seed) && good;
  return good ? 0 : 1;
}
