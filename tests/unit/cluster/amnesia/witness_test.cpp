// Witnesses on simulated machines: crashes keep what was synced, backups that are put back do not.
#include "cluster/amnesia/witness.h"

#include <map>
#include <memory>
#include <vector>

#include "base/core/log.h"
#include "store/meta/open_kv.h"
#include "tests/sim/meta/memory_target.h"
#include "tests/sim/sim_host.h"
#include "tests/sim/sim_net.h"
#include "tests/unit/test.h"

using namespace covey;
using namespace std::chrono_literals;

namespace {

NodeId node_id(int n) {
  NodeId id;
  id.bytes[0] = static_cast<uint8_t>(n + 1);
  return id;
}

// What a service does: it keeps what it is told and says so once that is durable.
struct Keeper final : PeerHandler {
  explicit Keeper(Kv& the_kv) : kv(the_kv) {}
  Task<Result<PeerMessage>> serve(NodeId, PeerMessage request) override {
    WriteBatch batch;
    batch.put("row", request.head);
    CO_TRY_STATUS(co_await kv.write(std::move(batch)));
    request.head = "kept";
    co_return request;
  }
  Kv& kv;
};

struct Process {
  std::unique_ptr<MemoryTarget> target;
  std::unique_ptr<Kv> kv;
  std::unique_ptr<SimPeers> peers;
  std::unique_ptr<Witness> witness;
  std::unique_ptr<Keeper> keeper;
  std::string forgot, superseded;
};

struct Machine {
  Machine(SimLoop& loop, SimRng& rng, int the_number, std::shared_ptr<const LayoutState> layout)
      : number(the_number),
        host(loop, rng, "n" + std::to_string(the_number)),
        topology(node_id(the_number), std::move(layout)) {
    host.disk.faults.sync_latency = 2ms;
  }
  struct Backup {
    std::shared_ptr<const SimDisk::Image> disk;
    MemoryRows rows;
  };
  int number;
  SimHost host;
  SimTopology topology;
  MemoryRows rows;
  std::shared_ptr<Process> now;
  std::vector<std::shared_ptr<Process>> all;
};

struct WitnessCluster {
  explicit WitnessCluster(int nodes, uint64_t seed = 1) : rng(seed), net(loop, rng.split("net")) {
    set_log_level("off");
    std::vector<Member> members;
    for (int n = 0; n < nodes; ++n)
      members.push_back({node_id(n), "n" + std::to_string(n), "z" + std::to_string(n), 1 << 20});
    LayoutState state;
    state.epoch = 1;
    state.current = *assign_layout(nullptr, members, 8);
    auto layout = std::make_shared<const LayoutState>(std::move(state));
    for (int n = 0; n < nodes; ++n)
      machines.push_back(std::make_unique<Machine>(loop, rng, n, layout));
  }
  ~WitnessCluster() {
    for (size_t n = 0; n < machines.size(); ++n) crash(static_cast<int>(n));
    loop.run_for(20s);
    for (auto& machine : machines)
      for (auto& process : machine->all) {
        loop.run(process->witness->stop());
        loop.run(process->peers->idle());
        loop.run(process->kv->close());
      }
    loop.run_until_idle();
  }

  // `resumed`: the process continues the session on its disk, with these marks in memory.
  void start(int n, bool fresh = false, const WriteBatch* resumed = nullptr) {
    Machine& machine = *machines[static_cast<size_t>(n)];
    auto process = std::make_shared<Process>();
    machine.all.push_back(process);
    machine.now = process;
    SimDisk* disk = &machine.host.disk;
    uint64_t crashes = disk->crashes();
    process->target = std::make_unique<MemoryTarget>(
        loop, machine.rows, [disk, crashes] { return disk->crashes() != crashes; });
    KvOptions options;
    options.dir = "/meta";
    options.journal_file_bytes = 64 * kKiB;
    options.fatal = [](const Error&) {};
    auto kv = loop.run(open_kv(std::move(options), machine.host.runtime(), *process->target));
    REQUIRE(kv);
    process->kv = std::move(*kv);
    process->peers = std::make_unique<SimPeers>(net, node_id(machine.number), machine.host.clock);
    if (resumed)
      REQUIRE(process->kv->write_unlogged(*resumed));
    else
      REQUIRE(loop.run(count_start(*process->kv, rng.next() | 1)));
    process->witness =
        std::make_unique<Witness>(machine.host.runtime(), *process->kv, *process->peers, fresh);
    REQUIRE(process->witness->load());
    process->keeper = std::make_unique<Keeper>(*process->kv);
    process->witness->serve(PeerService::kRegister, *process->keeper);
    Process* raw = process.get();
    process->witness->start_check().on_forgot = [raw](const std::string& why) {
      raw->forgot = why;
    };
    process->witness->start_check().on_superseded = [raw](const std::string& why) {
      raw->superseded = why;
    };
    process->peers->up();
    process->witness->start(machine.topology);
  }
  // Power is lost; what was synced stays.
  void crash(int n) {
    Machine& machine = *machines[static_cast<size_t>(n)];
    if (!machine.now) return;
    machine.now->peers->down();
    machine.now->witness->request_stop();
    machine.host.disk.crash_dropping_all();
    machine.now = nullptr;
  }
  Machine::Backup backup(int n) {
    Machine& machine = *machines[static_cast<size_t>(n)];
    return {machine.host.disk.image(), machine.rows};
  }
  void restore(int n, const Machine::Backup& backup) {
    Machine& machine = *machines[static_cast<size_t>(n)];
    CHECK(!machine.now);
    machine.host.disk.restore(*backup.disk);
    machine.rows = backup.rows;
  }
  // One more box whose disk says it is node `number`.
  int add_machine(int number) {
    machines.push_back(
        std::make_unique<Machine>(loop, rng, number, machines[0]->topology.layout()));
    return static_cast<int>(machines.size()) - 1;
  }
  // As background jobs do: the sequence rises without any message.
  void write_alone(int n, int batches) {
    for (int i = 0; i < batches; ++i) {
      WriteBatch own;
      own.put("own", "row");
      REQUIRE(loop.run(at(n).kv->write(std::move(own))));
    }
  }
  void isolate(int n) {
    for (size_t other = 0; other < machines.size(); ++other)
      net.cut_both(node_id(n), node_id(static_cast<int>(other)));
  }
  Process& at(int n) { return *machines[static_cast<size_t>(n)]->now; }
  bool cleared(int n) { return at(n).witness->start_check().cleared(); }
  void start_all() {
    for (size_t n = 0; n < machines.size(); ++n) start(static_cast<int>(n));
    auto ready = [&] {
      for (size_t n = 0; n < machines.size(); ++n)
        if (!cleared(static_cast<int>(n))) return false;
      return true;
    };
    REQUIRE(loop.run_until(ready, 60s));
  }
  // `from` has `to` keep something. True: it says it did.
  bool keep(int from, int to) {
    PeerMessage message;
    message.head = "row " + std::to_string(++rows);
    auto answer = loop.run(at(from).witness->call(node_id(to), PeerService::kRegister,
                                                  std::move(message), loop.after(2s)));
    return answer && answer->head == "kept";
  }

  SimLoop loop;
  SimRng rng;
  SimNetwork net;
  std::vector<std::unique_ptr<Machine>> machines;
  int rows = 0;
};

}  // namespace

TEST_CASE("nodes that lost power all at once clear one another") {
  WitnessCluster cluster(3);
  cluster.start_all();
  for (int i = 0; i < 20; ++i) EXPECT(cluster.keep(i % 3, (i + 1) % 3));
  for (int round = 0; round < 5; ++round) {
    for (int n = 0; n < 3; ++n) cluster.crash(n);
    cluster.start_all();
    EXPECT(cluster.keep(0, 1));
  }
}

TEST_CASE("a write costs each node one note, also of what it hears from the others") {
  WitnessCluster cluster(3);
  cluster.start_all();
  cluster.loop.run_for(5s);
  const uint64_t before = cluster.at(1).kv->durable_sequence();
  constexpr uint64_t kWrites = 20;
  for (uint64_t i = 0; i < kWrites; ++i) {
    WriteBatch own;
    own.put("row", "of the holder");
    REQUIRE(cluster.loop.run(cluster.at(0).kv->write(std::move(own))).has_value());
    EXPECT((cluster.keep(0, 1) && cluster.keep(0, 2)));
    cluster.loop.run_for(1s);
    EXPECT(cluster.at(1).witness->marks().of(node_id(2)) ==
           cluster.at(0).witness->marks().of(node_id(2)));
  }
  EXPECT(cluster.at(1).kv->durable_sequence() - before == 2 * kWrites);
}

TEST_CASE("a majority suffices, less does not, and one node needs nobody") {
  WitnessCluster cluster(3);
  cluster.start_all();
  for (int n = 0; n < 3; ++n) cluster.crash(n);
  cluster.start(0);
  cluster.loop.run_for(60s);
  EXPECT_FALSE(cluster.cleared(0));
  EXPECT(cluster.at(0).witness->start_check().waits().find("majority") != std::string::npos);
  cluster.machines[0]->topology.dead.insert(node_id(2));
  cluster.start(1);
  EXPECT(cluster.loop.run_until([&] { return cluster.cleared(0) && cluster.cleared(1); }, 15s));
  WitnessCluster single(1);
  single.start_all();
}

TEST_CASE("a new id has promised nothing, so it need not wait") {
  WitnessCluster cluster(3);
  cluster.start(0, true);
  EXPECT(cluster.cleared(0));
  cluster.start(1, true);
  EXPECT(cluster.keep(0, 1));
}

TEST_CASE("a hundred kills amid writes are no amnesia") {
  WitnessCluster cluster(3, 5);
  cluster.start_all();
  for (int i = 0; i < 100; ++i) {
    int victim = i % 3, other = (i + 1) % 3;
    EXPECT(cluster.keep(other, victim));
    // A write on the way when the power fails.
    PeerMessage message;
    message.head = "unsure";
    Scope scope;
    auto call = [](Witness& witness, NodeId to, PeerMessage m, TimePoint until) -> Task<void> {
      (void)co_await witness.call(to, PeerService::kRegister, std::move(m), until);
    };
    scope.spawn(call(*cluster.at(other).witness, node_id(victim), std::move(message),
                     cluster.loop.after(1s)));
    cluster.loop.run_for(Duration(cluster.rng.below(4'000'000)));
    cluster.crash(victim);
    cluster.loop.run(scope.join());
    cluster.start(victim);
    REQUIRE(cluster.loop.run_until([&] { return cluster.cleared(victim); }, 60s));
  }
}

TEST_CASE("a disk that went back is noticed, even by one acknowledged write") {
  for (bool restarted_since : {false, true}) {
    CAPTURE(restarted_since);
    WitnessCluster cluster(3);
    cluster.start_all();
    EXPECT(cluster.keep(0, 1));
    Machine::Backup old = cluster.backup(1);
    if (restarted_since) {
      cluster.crash(1);
      cluster.start(1);
      REQUIRE(cluster.loop.run_until([&] { return cluster.cleared(1); }, 60s));
    } else {
      EXPECT(cluster.keep(0, 1));
    }
    cluster.crash(1);
    cluster.restore(1, old);
    cluster.start(1);
    REQUIRE(cluster.loop.run_until([&] { return !cluster.at(1).forgot.empty(); }, 60s));
    EXPECT_FALSE(cluster.cleared(1));
    EXPECT_FALSE(cluster.keep(0, 1));  // it answers nobody
    EXPECT_FALSE(cluster.keep(1, 0));  // and nobody answers it
    EXPECT(cluster.keep(0, 2));
  }
}

TEST_CASE("what others remember survives their own power cut") {
  WitnessCluster cluster(3);
  cluster.start_all();
  Machine::Backup old = cluster.backup(1);
  EXPECT(cluster.keep(0, 1));
  cluster.loop.run_for(3s);  // longer than kMarksWithin, and the third node was told
  for (int n = 0; n < 3; ++n) cluster.crash(n);
  cluster.restore(1, old);
  // The one that relied on it stays away: the other one was told.
  cluster.start(1);
  cluster.start(2);
  cluster.loop.run_for(60s);
  EXPECT_FALSE(cluster.cleared(1));
  EXPECT(cluster.at(1).witness->start_check().waits().find("its disk lost") != std::string::npos);
  EXPECT(cluster.at(1).forgot.empty());  // too few are there to take over from it
  cluster.start(0);
  EXPECT(cluster.loop.run_until([&] { return !cluster.at(1).forgot.empty(); }, 60s));
  EXPECT((cluster.cleared(0) && cluster.cleared(2)));
}

TEST_CASE("a node that was away when it mattered learns of it when it is back") {
  WitnessCluster cluster(3);
  cluster.start_all();
  cluster.crash(2);
  Machine::Backup old = cluster.backup(1);
  EXPECT(cluster.keep(0, 1));
  cluster.loop.run_for(2 * kMarksWithin);
  cluster.crash(0);
  cluster.crash(1);
  cluster.restore(1, old);
  cluster.machines[1]->topology.dead.insert(node_id(0));
  cluster.machines[2]->topology.dead.insert(node_id(0));
  cluster.start(1);
  cluster.start(2);
  // Two faults at once: nobody there knows better (the ADR says so).
  REQUIRE(cluster.loop.run_until([&] { return cluster.cleared(1); }, 60s));
  cluster.start(0);
  EXPECT_FALSE(cluster.keep(0, 1));
  EXPECT(cluster.loop.run_until([&] { return !cluster.cleared(1); }, 60s));
  EXPECT(cluster.loop.run_until([&] { return !cluster.at(1).forgot.empty(); }, 60s));
}

TEST_CASE("a rejection outlasts restarts, also when the rejecting node is offline") {
  WitnessCluster cluster(3);
  cluster.start_all();
  cluster.crash(0);
  const Machine::Backup old = cluster.backup(2);
  EXPECT(cluster.keep(1, 2));
  cluster.crash(2);
  cluster.restore(2, old);
  cluster.start(2);
  cluster.loop.run_for(5s);
  REQUIRE(cluster.at(2).witness->start_check().rejected());
  cluster.crash(1), cluster.crash(2);
  cluster.start(0), cluster.start(2);
  cluster.loop.run_for(60s);
  EXPECT((cluster.cleared(0) && !cluster.cleared(2)));
  EXPECT_FALSE(cluster.keep(0, 2));
  EXPECT_FALSE(cluster.keep(2, 0));
  cluster.start(1);
  EXPECT(cluster.loop.run_until([&] { return !cluster.at(2).forgot.empty(); }, 60s));
}

TEST_CASE("restarts and writes of its own do not make up for what a restored node lost") {
  for (const size_t restarts : {size_t{1}, kStartHistoryMax + 1}) {
    CAPTURE(restarts);
    WitnessCluster cluster(3);
    cluster.start_all();
    const Machine::Backup old = cluster.backup(2);
    EXPECT(cluster.keep(1, 2));
    // Beyond the history, the evidence is a count that was stored with a mark.
    if (restarts > kStartHistoryMax)
      cluster.write_alone(1, 1), cluster.keep(1, 2), cluster.loop.run_for(10s);
    cluster.crash(2);
    cluster.restore(2, old);
    cluster.isolate(2);
    for (size_t i = 0; i < restarts; ++i)
      cluster.start(2), cluster.write_alone(2, 20), cluster.crash(2);
    cluster.net.heal();
    cluster.start(2);
    EXPECT(cluster.loop.run_until([&] { return !cluster.at(2).forgot.empty(); }, 60s));
  }
}

TEST_CASE("a node that restarts many times while a peer is offline is admitted by it") {
  WitnessCluster cluster(3);
  cluster.start_all();
  EXPECT(cluster.keep(0, 2));
  cluster.loop.run_for(10s);
  cluster.crash(0);
  for (size_t i = 0; i < kStartHistoryMax + 5; ++i) cluster.crash(2), cluster.start(2);
  cluster.start(0);
  cluster.loop.run_for(30s);
  EXPECT((cluster.keep(0, 2) && cluster.keep(2, 0) && cluster.cleared(2)));
}

TEST_CASE("a process that was rolled back with its memory is neither served nor believed") {
  for (const bool calls_first : {false, true}) {
    CAPTURE(calls_first);
    WitnessCluster cluster(3);
    cluster.start_all();
    cluster.loop.run_for(10s);
    const Machine::Backup old = cluster.backup(2);
    const WriteBatch memory = cluster.at(2).witness->marks().unsaved();
    EXPECT((cluster.keep(1, 2) && cluster.keep(2, 1)));
    cluster.crash(0), cluster.crash(2);
    cluster.restore(2, old);
    // A resumed process may ask for its next verdict only seconds later.
    cluster.net.script = [](const NodeId&, const NodeId&, bool reply, const std::string& head) {
      const bool drops = !reply && head[0] == static_cast<char>(WitnessAsk::kCheck);
      return drops ? std::optional(std::vector<Duration>()) : std::nullopt;
    };
    cluster.start(2, true, &memory);
    cluster.write_alone(2, 20);
    const std::string row = (*cluster.at(1).kv->get("row"))->bytes;
    EXPECT_FALSE((calls_first ? cluster.keep(2, 1) : cluster.keep(1, 2)));
    EXPECT((*cluster.at(1).kv->get("row"))->bytes == row);
    EXPECT(cluster.at(2).witness->start_check().rejected());
    cluster.net.script = {};
  }
}

TEST_CASE("a rejected node keeps its metadata for a recovery that it has not adopted yet") {
  WitnessCluster cluster(3);
  cluster.start_all();
  const Machine::Backup old = cluster.backup(2);
  EXPECT(cluster.keep(1, 2));
  cluster.crash(0), cluster.crash(2);
  cluster.restore(2, old);
  cluster.start(2);
  cluster.loop.run_for(5s);
  REQUIRE(cluster.at(2).witness->start_check().rejected());
  auto recovered = std::make_shared<LayoutState>(*cluster.machines[0]->topology.layout());
  recovered->epoch = kRecoveryEpochs;
  for (const size_t n : {0, 1}) cluster.machines[n]->topology.adopt(recovered);
  cluster.start(0);
  cluster.loop.run_for(60s);
  EXPECT((cluster.cleared(0) && !cluster.cleared(2) && cluster.at(2).forgot.empty()));
  cluster.machines[2]->topology.adopt(recovered);
  EXPECT(cluster.loop.run_until([&] { return cluster.cleared(2); }, 60s));
  cluster.crash(2), cluster.start(2);
  cluster.loop.run_for(15s);
  EXPECT(cluster.keep(1, 2));
}

TEST_CASE("of two processes with one id only one is heard, and the other told") {
  WitnessCluster cluster(3);
  cluster.start_all();
  EXPECT(cluster.keep(0, 1));
  cluster.loop.run_for(2s);
  // A copy of node 1's disk, as it is now, starts in another box.
  int copy = cluster.add_machine(1);
  cluster.restore(copy, cluster.backup(1));
  cluster.start(copy);
  REQUIRE(cluster.loop.run_until([&] { return !cluster.at(1).superseded.empty(); }, 60s));
  EXPECT_FALSE(cluster.cleared(1));
  EXPECT(cluster.cleared(copy));
  EXPECT_FALSE(cluster.keep(1, 2));  // the first one is not heard any more
  EXPECT(cluster.keep(copy, 2));
  EXPECT(cluster.keep(0, 1));  // and who calls the id reaches the second
  // An older copy, or one that counts the same start, is not let in at all.
  int third = cluster.add_machine(1);
  cluster.restore(third, cluster.backup(1));
  cluster.start(third);
  REQUIRE(cluster.loop.run_until([&] { return !cluster.at(third).forgot.empty(); }, 60s));
  EXPECT_FALSE(cluster.cleared(third));
}

TEST_CASE("nodes with nothing to do do not keep each other writing") {
  WitnessCluster cluster(3);
  cluster.start_all();
  EXPECT(cluster.keep(0, 1));
  cluster.loop.run_for(10s);
  std::vector<uint64_t> before;
  for (int n = 0; n < 3; ++n) before.push_back(cluster.at(n).kv->durable_sequence());
  cluster.loop.run_for(600s);
  for (int n = 0; n < 3; ++n)
    EXPECT(cluster.at(n).kv->durable_sequence() == before[static_cast<size_t>(n)]);
}
