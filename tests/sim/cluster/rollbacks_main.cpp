// rollbacks: whole nodes go back to a backup or snapshot. In most seeds it is one node, which must
// never make a client see an old state. In the others all nodes are restored from backups that were
// taken one after another, and `covey recover` must continue from the newest.
//
//   rollbacks [--seed S] [--seeds N] [--trace] [--log]
#include <sodium.h>

#include <array>

#include "store/erasure/service.h"
#include "store/meta/node_rows.h"
#include "tests/sim/cluster/seed_options.h"
#include "tests/sim/cluster/three_nodes.h"

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr int kKeys = 24;
// The simulated disk holds the segments and the journal, as a data directory does.
enum class Part : uint8_t { kAll, kAllWithMemory, kMetadata, kData };
constexpr std::array kPartNames{"its disks", "disks and memory", "its metadata", "its data"};

using Contents = std::map<std::string, Chunk>;

class Rollbacks : ThreeNodes {
 public:
  Rollbacks(uint64_t seed, Trace::Print print) : ThreeNodes(seed, print) {
    const bool has_logs = rng.chance(0.5);
    for (auto& node : nodes) {
      node->witnessed = true;
      node->resync_every = 20s, node->reclaim_pause = 2s, node->erasure_pause = 5s;
      node->config.reclaim_delay = 5s;
      if (has_logs) node->large_from = 1, node->sync_sizes.log_page_bytes = 100;
    }
    if (rng.chance(0.15)) arbiter_ = 1 + rng.below(kNodes - 1);
    if (arbiter_) nodes[*arbiter_]->config.role = NodeRole::kArbiter;
    coded_ = !arbiter_ && rng.chance(0.25);
    trace.line("logs {}, arbiter {}, coded {}", has_logs, arbiter_.value_or(9), coded_);
  }

  // Returns what went wrong first; empty: nothing.
  std::string run() {
    if (!form()) return "the cluster does not form";
    if (coded_)
      expect(loop.run(at(0).storage().erasure().classes().set("STANDARD", {true, false}, soon()))
                 .has_value(),
             "the class is coded");
    work(kKeys), loop.run_for(coded_ ? 90s : 30s);
    rng.chance(0.25) ? restore_all() : restore_one();
    if (wrong_.empty()) check_at_rest();
    return wrong_;
  }
  int replaced = 0, recovered = 0;

 private:
  struct Snapshot {
    std::shared_ptr<const SimDisk::Image> disk;
    MemoryRows rows;
    std::optional<WriteBatch> marks;
  };

  void expect(bool holds, const std::string& what) {
    if (holds || !wrong_.empty()) return;
    wrong_ = what;
    trace.line("NOT TRUE: {}", what);
  }
  template <class Condition>
  void await(Condition holds, const std::string& what, Duration within = kWithin) {
    expect(loop.run_until(holds, within), what);
  }
  void pause_up_to(Duration most) {
    loop.run_for(Duration(static_cast<int64_t>(rng.below(static_cast<uint64_t>(most.count())))));
  }
  bool votes(size_t node) const {
    return nodes[node]->serving() && at(node).witness().start_check().cleared();
  }
  bool is_rejected(size_t node) const {
    return nodes[node]->serving() && at(node).witness().start_check().rejected();
  }
  void start(size_t node) {
    nodes[node]->start();
    await([&] { return nodes[node]->serving() || nodes[node]->off(); }, "a start ends");
  }
  void switch_off(size_t node) {
    rng.chance(0.5) ? loop.run(nodes[node]->stop()) : nodes[node]->crash(SimNode::Crash::kPower);
  }

  // ---- clients

  bool write(size_t node, const std::string& name, std::optional<Chunk> chunk) {
    if (!chunk) {
      DeleteRequest request;
      request.bucket = bucket, request.key = name;
      return loop.run(at(node).objects().remove(std::move(request), soon(node))).has_value();
    }
    PutRequest request;
    request.bucket = bucket, request.key = name;
    ChunkSource body(*chunk);
    return loop.run(at(node).objects().put(std::move(request), body, soon(node))).has_value();
  }
  Chunk next_chunk() {
    constexpr std::array<size_t, 4> kSizes{100, 3000, 20'000, 150'000};
    return {++writes_, 0, kSizes.at(rng.below(kSizes.size()))};
  }
  // Each write is repeated until it is acknowledged.
  void work(size_t writes) {
    for (; writes > 0 && wrong_.empty(); --writes) {
      const std::string name = key(static_cast<int>(rng.below(kKeys)));
      std::optional<Chunk> chunk;
      if (!contents_.contains(name) || rng.chance(0.5)) chunk = next_chunk();
      const TimePoint until = loop.after(kWithin);
      for (size_t node = rng.below(kNodes); !votes(node) || !write(node, name, chunk);
           node = rng.below(kNodes)) {
        if (loop.now() > until) return expect(false, "a write succeeds");
        loop.run_for(100ms);
      }
      chunk ? void(contents_[name] = *chunk) : void(contents_.erase(name));
    }
  }
  // False: the node refused or failed. A wrong answer fails the seed.
  bool reads(size_t node, const std::string& name) {
    GetRequest request;
    request.bucket = bucket, request.key = name;
    auto got = loop.run(at(node).objects().get(std::move(request), soon(node)));
    if (!got && !got.is(ErrorCode::kNoSuchKey)) return false;
    const auto wanted = contents_.find(name);
    const bool exists = wanted != contents_.end();
    expect(got ? exists && got->info.etag == chunk_etag(wanted->second) : !exists,
           fmt::format("n{} returns the last acknowledged state of {}", node, name));
    if (!got || !wrong_.empty()) return true;
    for (ChunkCheck check({wanted->second}); !check.complete();) {
      const auto piece = loop.run(got->body->next());
      if (!piece) return wanted->second.write > may_be_lost_after_;
      expect(!piece->empty() && check.take(piece->view()), name + " has the right bytes");
      if (!wrong_.empty()) break;
    }
    return true;
  }
  void try_reads() {
    for (size_t node = 0; node < kNodes; ++node)
      for (int i = 0; i < 6 && nodes[node]->serving(); ++i)
        reads(node, key(static_cast<int>(rng.below(kKeys))));
  }

  // ---- snapshots

  Snapshot take_snapshot(size_t node, Part part) {
    const bool stops = part != Part::kAllWithMemory && rng.chance(0.3);
    if (stops) loop.run(nodes[node]->stop());
    Snapshot snapshot{nodes[node]->host.disk.image(), nodes[node]->rows, {}};
    if (part == Part::kAllWithMemory) snapshot.marks = at(node).witness().marks().unsaved();
    trace.line("snapshot of n{}: {}, stopped {}", node, kPartNames.at(size_t(part)), stops);
    if (!stops) return snapshot;
    start(node);
    await([&] { return votes(node); }, "a node votes after its backup");
    return snapshot;
  }
  void put_back(size_t node, const Snapshot& snapshot, Part part) {
    trace.line("n{} goes back", node);
    if (part != Part::kMetadata) nodes[node]->host.disk.restore(*snapshot.disk);
    if (part != Part::kData) nodes[node]->rows = snapshot.rows;
    nodes[node]->resumed_marks = snapshot.marks;
  }

  // It raises its sequence and its start count before any peer sees it.
  void catch_up_alone(size_t node, bool restarts) {
    for (auto& other : nodes) net.cut_both(nodes[node]->id, other->id);
    for (size_t starts = restarts ? 2 + rng.below(3) : 1; starts > 0; --starts) {
      if (!nodes[node]->off()) switch_off(node);
      start(node);
      for (int i = 0; i < 400 && nodes[node]->serving(); ++i) {
        WriteBatch own;
        own.put(node_row_key("own"), "row");
        expect(loop.run(at(node).kv().write(std::move(own))).has_value(), "a local write");
      }
    }
    net.heal();
  }

  void restore_one() {
    const size_t node = rng.below(kNodes), knowing = (node + 1) % kNodes;
    const size_t third = (node + 2) % kNodes;
    const auto part = static_cast<Part>(rng.below(kPartNames.size()));
    const bool third_is_off = rng.chance(0.5), alone = rng.chance(0.5);
    const bool restarts = alone && rng.chance(0.5);
    trace.line("n{} is off {}, alone {}, restarts {}", third, third_is_off, alone, restarts);
    if (third_is_off) switch_off(third), work(1), loop.run_for(10s);
    const Snapshot snapshot = take_snapshot(node, part);
    work(rng.chance(0.4) ? 1 : 1 + rng.below(40));
    // Peers learn of a holder's own copy from its next message. A restart after a rollback with
    // memory needs the count that is stored with the next mark. Both are limits of ADR 0004.
    loop.run_for(!third_is_off || (restarts && snapshot.marks) ? 6000ms : 90ms);
    if (rng.chance(0.4)) loop.run_for(100s);  // tombstones are collected
    const bool holds_all = part == Part::kAll || part == Part::kAllWithMemory;
    holds_all ? nodes[node]->crash(SimNode::Crash::kPower) : switch_off(node);
    pause_up_to(30s);
    put_back(node, snapshot, part);
    alone ? catch_up_alone(node, restarts) : start(node);
    if (holds_all) expect(!write(node, "after", next_chunk()), "a restored node takes no write");
    try_reads(), loop.run_for(15s), try_reads();
    if (holds_all) expect(is_rejected(node), "the restored node is rejected");

    if (third_is_off && is_rejected(node)) {
      trace.line("the only node that knows of the loss fails");
      switch_off(knowing), switch_off(node);
      start(node), start(third);
      loop.run_for(20s), try_reads();
      expect(!votes(node), "a rejected node stays rejected");
    }
    for (const size_t other : {knowing, third})
      if (nodes[other]->off()) start(other);
    // Metadata and a journal that do not fit together count as damage.
    if (nodes[node]->off()) expect(!holds_all, "a complete backup opens");
    if (!nodes[node]->off() && !is_rejected(node)) return;
    await([&] { return nodes[node]->off() || at(node).gives_up; }, "it gives up its ID");
    nodes[node]->crash(SimNode::Crash::kProcess);
    nodes[node]->wipe(), nodes[node]->start();
    ++replaced;
  }

  void restore_all() {
    const size_t first = rng.below(kNodes), step = 1 + rng.below(2);
    std::array<Snapshot, kNodes> snapshots;
    std::array<Part, kNodes> parts{};
    Contents newest_contents;
    size_t newest = 0;
    for (size_t i = 0; i < kNodes; ++i) {
      newest = (first + i * step) % kNodes;
      parts.at(newest) = rng.chance(0.3) ? Part::kAllWithMemory : Part::kAll;
      snapshots.at(newest) = take_snapshot(newest, parts.at(newest));
      if (newest != arbiter_) newest_contents = contents_;
      // Only the newest node has a column of what is written from here on.
      if (coded_ && i == kNodes - 2) may_be_lost_after_ = writes_;
      await([this] { return is_caught_up(); }, "the nodes are caught up");
      work(kKeys), loop.run_for(rng.chance(0.5) ? 100s : 30s);
    }
    contents_ = std::move(newest_contents);
    for (auto& node : nodes) node->crash(SimNode::Crash::kPower);
    loop.run_for(30s);
    for (size_t i = 0, node = rng.below(kNodes); i < kNodes; ++i, node = (node + step) % kNodes) {
      put_back(node, snapshots.at(node), parts.at(node));
      start(node), pause_up_to(rng.chance(0.5) ? 1s : 20s);
    }
    loop.run_for(60s);
    for (size_t node = 0; node < kNodes; ++node) {
      expect(!at(node).gives_up, "no node gives up its metadata");
      if (node == newest) continue;
      expect(at(node).witness().start_check().recover_on() == nodes[newest]->config.name,
             "an older node names the newest one");
      expect(!loop.run(at(node).cluster().recovery().recover({})), "an older node cannot recover");
    }
    const Status done = loop.run(at(newest).cluster().recovery().recover({}));
    expect(done.has_value(), "the newest node recovers: " + (done ? "" : done.error().message));
    for (int i = 0; i < 3; ++i) {
      const size_t node = rng.below(kNodes);
      pause_up_to(2s), try_reads();
      if (rng.chance(0.3)) switch_off(node), start(node);
    }
    ++recovered;
  }

  void check_at_rest() {
    await([this] { return is_caught_up() && votes(0) && votes(1) && votes(2); },
          "all nodes are members with all rows", 30min);
    work(3), loop.run_for(2min);
    for (size_t off = 0; off < kNodes && wrong_.empty(); ++off) {
      switch_off(off), loop.run_for(40s);
      const size_t node = (off + 1) % kNodes;
      for (int i = 0; i < kKeys; ++i)
        expect(reads(node, key(i)), fmt::format("n{} serves {} without n{}", node, key(i), off));
      start(off);
      await([&] { return is_caught_up() && votes(off); }, "a node votes after a restart");
    }
  }

  std::optional<size_t> arbiter_;
  bool coded_ = false;
  Contents contents_;
  int writes_ = 0, may_be_lost_after_ = INT32_MAX;
  std::string wrong_;
};

}  // namespace
}  // namespace covey::sim

int main(int argc, char** argv) {
  using namespace covey;
  sim::use_seeded_sodium();
  if (sodium_init() < 0) return 2;
  const auto [first, seeds, print] = sim::parse_seed_options(argc, argv);
  int failed = 0, replaced = 0, recovered = 0;
  for (uint64_t seed = first; seed < first + seeds; ++seed) {
    sim::Rollbacks world(seed, print);
    const std::string wrong = world.run();
    if (!wrong.empty()) ++failed, fmt::print("seed {}: not true: {}\n", seed, wrong);
    replaced += world.replaced, recovered += world.recovered;
  }
  fmt::print("{} seeds, {} failed; {} nodes replaced, {} clusters recovered\n", seeds, failed,
             replaced, recovered);
  return failed == 0 ? 0 : 1;
}
