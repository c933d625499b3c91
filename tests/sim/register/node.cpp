#include "tests/sim/register/node.h"

#include "store/meta/keyspace.h"
#include "store/register/walk.h"

namespace covey {

RegisterNode::RegisterNode(SimLoop& loop, SimRng& rng, SimNetwork& net,
                           std::vector<const RegisterTable*> tables, Member member,
                           std::shared_ptr<const LayoutState> layout)
    : host(loop, rng, member.name),
      topology(member.id, std::move(layout)),
      loop_(loop),
      net_(net),
      tables_(std::move(tables)),
      id_(member.id) {}

Task<void> RegisterNode::start() {
  auto one = std::make_shared<RegisterIncarnation>(RegisterIncarnation{host.runtime()});
  all_.push_back(one);
  SimDisk* disk = &host.disk;
  uint64_t crashes = disk->crashes();
  one->target = std::make_unique<MemoryTarget>(
      loop_, rows_, [disk, crashes] { return disk->crashes() != crashes; });
  KvOptions options;
  options.dir = "/meta";
  options.journal_file_bytes = 64 * kKiB;
  options.fold_bytes = 16 * kKiB;
  options.fatal = [](const Error&) {};
  auto kv = co_await open_kv(std::move(options), one->runtime, *one->target);
  CHECK(kv.has_value());
  one->kv = std::move(*kv);
  Result<uint64_t> boot = 0;
  if (witnessed) boot = co_await count_start(*one->kv, one->runtime.rng.next() | 1);
  CHECK(boot.has_value());
  co_await purge(*one->kv);
  Peers& peers = peers_of(*one, *boot == 1);
  auto service = co_await RegisterService::open(one->runtime, *one->kv, topology, peers, tables_);
  CHECK(service.has_value());
  one->service = std::move(*service);
  one->service->replica().limit_walks(walk_limits);
  one->service->local_reads().leases().set_enabled(holds_leases);
  peers.serve(PeerService::kRegister, *one->service);
  one->sync = std::make_unique<RowSync>(one->runtime, *one->kv, *one->service, topology, peers);
  peers.serve(PeerService::kSync, one->sync->server());
  now = one;
  if (one->witness) {
    RegisterIncarnation* raw = one.get();
    one->service->stand_by(true);
    one->witness->start_check().on_change = [raw] {
      raw->service->stand_by(!raw->witness->start_check().cleared());
    };
    one->witness->start_check().on_forgot = [raw](const std::string&) { raw->forgot = true; };
    one->witness->start(topology);
  }
  co_await purge(*one->kv);  // it may have adopted a layout meanwhile
}

Peers& RegisterNode::peers_of(RegisterIncarnation& one, bool fresh) {
  one.peers = std::make_unique<SimPeers>(net_, id_, host.clock);
  one.peers->up();
  if (!witnessed) return *one.peers;
  one.witness = std::make_unique<Witness>(one.runtime, *one.kv, *one.peers, fresh);
  CHECK(one.witness->load().has_value());
  return *one.witness;
}

void RegisterNode::restore(const Backup& backup) {
  CHECK(!now);
  host.disk.restore(*backup.disk);
  rows_ = backup.rows;
}

void RegisterNode::crash() {
  if (!now) return;
  if (now->witness) now->witness->request_stop();
  now->crashed = true;
  now->peers->down();
  host.disk.crash();
  now->sync->stop();
  zombies_.spawn(now->service->stop());
  now = nullptr;
}

uint64_t RegisterNode::leased_reads() const {
  uint64_t reads = 0;
  for (const auto& one : all_) reads += one->service->local_reads().counts().leased;
  return reads;
}

Task<void> RegisterNode::stop_all() {
  for (auto& one : all_) {
    if (one->sync) one->sync->stop();
    co_await one->service->stop();
    if (one->witness) co_await one->witness->stop();
    co_await one->peers->idle();
    co_await one->kv->close();
  }
  co_await zombies_.join();
}

Task<void> RegisterNode::adopt(std::shared_ptr<const LayoutState> layout) {
  std::shared_ptr<const LayoutState> old = topology.layout();
  if (layout->epoch <= old->epoch) co_return;
  for (PartitionId p = 0; p < layout->current.partitions(); ++p) {
    // As in LayoutRegister: the node may have left and returned in the epochs that it missed.
    const std::optional<uint32_t> before = old->tenure(p, id_);
    if (before && before != layout->tenure(p, id_)) left_.insert(p);
  }
  topology.adopt(std::move(layout));
  if (!now) co_return;
  auto here = now;
  here->service->on_epoch_change();
  co_await purge(*here->kv);
}

Task<void> RegisterNode::purge(Kv& kv) {
  std::set<PartitionId> leaving = left_;
  std::vector<TableId> all{TableId::kAttachments, TableId::kPartitions, TableId::kFences};
  for (const RegisterTable* table : tables_) all.push_back(table->id());
  WriteBatch batch;
  for (PartitionId p : leaving) {
    for (TableId table : all) {
      std::string begin = register_store_prefix(table, p);
      auto it = kv.scan(begin, prefix_end(begin));
      for (; it->valid(); it->next()) batch.erase(std::string(it->key()));
    }
  }
  Status done;
  if (!batch.empty()) done = co_await kv.write(std::move(batch));
  if (!done) co_return;  // crashed meanwhile: again at the next start
  for (PartitionId p : leaving) left_.erase(p);
}

RegisterNode* some_node(const std::vector<std::unique_ptr<RegisterNode>>& nodes, SimRng& rng) {
  RegisterNode* node = nodes[rng.below(nodes.size())].get();
  return node->up() ? node : nullptr;
}

}  // namespace covey
