#include "tests/sim/register/cluster.h"

#include <cstdio>

namespace covey {

using OpKind = HistoryOp::Kind;
using std::chrono::microseconds;
using std::chrono::milliseconds;

namespace {
constexpr int kChainClients = 3;

RegisterCluster::Options with_drawn_sites(RegisterCluster::Options options) {
  options.bound = true;
  options.sites = SimRng(options.seed).split("sites").chance(0.5);
  return options;
}
}  // namespace

RegisterCluster::RegisterCluster(Options options)
    : options_(options), rng_(options.seed), net_(loop_, rng_.split("net")) {
  if (options.leases) options = options_ = with_drawn_sites(options);
  size_t nodes = rng_.chance(0.05) ? 1 : 3 + rng_.below(3);
  if (options.rollback) nodes = 3;
  layout_ = first_layout(nodes);
  table_.repeats = chain_table_.repeats = options.bound || options.sites;
  const std::vector<const RegisterTable*> tables{&table_, &chain_table_, &links_table_};
  SimRng walks = SimRng(options.seed).split("walks");
  const bool short_walks = walks.chance(0.25);
  for (const Member& member : layout_->current.members) {
    auto node = std::make_unique<RegisterNode>(loop_, rng_, net_, tables, member, layout_);
    node->host.disk.faults.sync_latency = microseconds(rng_.below(3000));
    if (short_walks)
      node->walk_limits = {.page_rows = 2 + walks.below(8), .run_rows = 1 + walks.below(2)};
    node->witnessed = options.rollback;
    node->holds_leases = node->host.clock.may_pause = options.leases;
    // The extremes that leases allow for.
    if (options.leases) node->host.clock.drift(0.9 + 0.1 * static_cast<double>(rng_.below(3)));
    nodes_.push_back(std::move(node));
  }
  for (size_t i = 0; options.sites && i < nodes_.size(); ++i) {
    const size_t site = rng_.chance(0.7) ? i : 0;
    for (auto& node : nodes_) node->topology.sites[nodes_[i]->id()] = site;
  }
  net_.faults.loss = rng_.chance(0.5) ? 0.0 : 0.04 * static_cast<double>(rng_.below(3));
  net_.faults.duplicate = rng_.chance(0.5) ? 0.1 : 0;
  net_.faults.straggle = rng_.chance(0.5) ? 0.05 : 0;
  net_.faults.delay_max = milliseconds(1 + rng_.below(30));
  auto say = [this](const std::string& what) { complain(what); };
  clients_ = std::make_unique<Clients>(loop_, nodes_, history_, rng_.chance(0.5), say);
  clients_->hides = short_walks;
  chains_ = std::make_unique<ChainClients>(loop_, nodes_, std::move(say));
  if (options.leases) clients_->stretch = chains_->stretch = 3;
}

bool RegisterCluster::run() {
  if (options_.rollback) return run_rollback();
  for (auto& node : nodes_) loop_.run(node->start());
  Scope clients, faults, changes;
  size_t count = 3 + rng_.below(4);
  for (size_t i = 0; i < count; ++i) clients.spawn(clients_->client(rng_.split("client")));
  for (size_t i = 0; options_.leases && i < nodes_.size(); ++i)
    if (rng_.chance(0.6)) clients.spawn(clients_->reader(*nodes_[i], rng_.split("reader")));
  faults.spawn(break_things(rng_.split("faults")));
  if (rng_.chance(0.6)) changes.spawn(change_layouts(rng_.split("layout")));
  SimRng step_rng = rng_.split("sync");
  compares_ = step_rng.chance(0.5);
  if (compares_) comparing_.start(std::move(step_rng));
  SimRng chain_rng = rng_.split("chains");
  chains_run_ = chain_rng.chance(0.5);
  for (int i = 0; chains_run_ && i < kChainClients; ++i)
    clients.spawn(chains_->client(chain_rng.split("client")));
  auto ended = [&] { return clients.running() == 0 && faults.running() == 0; };
  if (loop_.run_until(ended, std::chrono::hours(1))) {
    good_ = heal_and_check() && good_;
  } else {
    complain("the run never ended");
  }
  if (!loop_.run_until([&] { return changes.running() == 0; }, std::chrono::hours(1)))
    complain("a layout change never ended");
  comparing_.stop();
  if (compares_ && good_ && !comparing_.converge())
    complain("replicas that compare do not agree in the end");
  return end_and_judge();
}

bool RegisterCluster::end_and_judge() {
  for (auto& node : nodes_) loop_.run(node->stop_all()), history_.leased += node->leased_reads();
  loop_.run_until_idle();
  for (auto& [key, ops] : history_.keys) {
    if (Linearizer(ops).check()) continue;
    complain("key " + std::to_string(key.first) + ":" + sim_key(key.second) +
             " is not linearizable");
    if (options_.trace) print(ops);
  }
  return good_;
}

void RegisterCluster::complain(const std::string& what) {
  good_ = false;
  std::printf("seed %llu: %s\n", static_cast<unsigned long long>(options_.seed), what.c_str());
}

void RegisterCluster::note(const std::string& what) {
  if (!options_.trace) return;
  std::printf("  %10.3f %s\n", static_cast<double>(loop_.now().ns) / 1e6, what.c_str());
}

void RegisterCluster::print(const std::vector<HistoryOp>& ops) {
  static const char* kNames[] = {"put", "create", "cas", "delete", "read", "exists"};
  for (const HistoryOp& op : ops)
    std::printf("  %10.3f..%10.3f %-6s %d (expected %d)%s%s %s\n",
                static_cast<double>(op.called_ns) / 1e6, static_cast<double>(op.returned_ns) / 1e6,
                kNames[static_cast<int>(op.kind)], op.value, op.expected,
                op.refused ? " refused" : "", op.unknown ? " UNKNOWN" : "", op.note.c_str());
}

bool RegisterCluster::heal_and_check() {
  clients_->calm_down();
  healed_ = true;
  net_.heal();
  net_.faults = SimNetworkFaults{};
  for (auto& node : nodes_) {
    node->topology.dead.clear();
    for (auto& other : nodes_)
      if (other->gone) node->topology.dead.insert(other->id());
    if (!node->up() && !node->gone) loop_.run(node->start());
  }
  loop_.run_for(std::chrono::seconds(5));
  for (auto& node : nodes_) {
    if (node->gone) continue;
    // A layout change may be under way, and goes on while this is checked.
    if (!loop_.run(last_words(node->now, rng_.split("last")))) return false;
  }
  if (chains_run_) loop_.run(chains_->end(nodes_[rng_.below(nodes_.size())]->now, SimRng(8)));
  history_.links = chains_->links();
  return good_;
}

Task<bool> RegisterCluster::last_words(std::shared_ptr<RegisterIncarnation> at, SimRng rng) {
  for (PartitionId p = 0; p < kSimPartitions; ++p) {
    for (int index = 0; index < kSimKeys; ++index) {
      bool read = co_await clients_->read(at, p, index, &rng);
      if (!read) complain("a key cannot be read after the faults ended: " + clients_->last_error());
      HistoryOp op;
      op.kind = OpKind::kPut;
      op.value = clients_->fresh_value();
      // The first answer may be 'unknown': a holder may find only now that it is none any more.
      bool written = co_await clients_->write(at, p, index, op, &rng);
      op.value = clients_->fresh_value();
      if (!written) written = co_await clients_->write(at, p, index, op, &rng);
      if (!written && options_.trace) print(history_.keys[{p, index}]);
      if (!written)
        complain("a key cannot be written after the faults ended: " + clients_->last_error());
      if (!read || !written) co_return false;
    }
    bool listed = co_await clients_->list(at, p, 2, false, &rng);
    if (!listed) {
      complain("a partition cannot be listed after the faults ended: " + clients_->last_error());
      co_return false;
    }
  }
  co_return true;
}

}  // namespace covey
