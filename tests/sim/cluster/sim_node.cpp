#include "tests/sim/cluster/sim_node.h"

#include <utility>

#include "features/import/feature.h"
#include "features/restore/feature.h"
#include "store/block/block_rows.h"
#include "store/erasure/service.h"
#include "store/objects/imported/old_store.h"

namespace covey::sim {
namespace {

using namespace std::chrono_literals;

constexpr uint64_t kSimCapacity = 100ull << 30;
constexpr uint64_t kSimSegmentBytes = 4 * kMiB;
constexpr size_t kSimAlignFromBytes = 16 * kKiB;
constexpr size_t kFoldBytes = 32 * kKiB;
constexpr Duration kSimLevelPause = 2s;

// A start that has skipped the index scan must have the counts that the scan would give.
void check_saved_counts(Kv& kv, SegmentStore& segments) {
  if (!segments.watch().uses_checkpoint()) return;
  std::vector<BlockKey> keys;
  auto row = kv.scan(table_begin(TableId::kBlockIndex), table_end(TableId::kBlockIndex));
  for (; row->valid(); row->next()) keys.push_back(*decode_block_row_key(row->key()));
  if (!row->status()) return;  // damage is injected, and ends the node
  std::map<PartitionId, uint64_t> bytes;
  uint64_t sum = 0;
  for (const BlockKey& key : keys) {
    const auto place = segments.index().find(key);
    if (!place) return;
    if (*place) bytes[key.home] += (*place)->record_bytes(), sum += (*place)->record_bytes();
  }
  for (const auto& [home, live] : bytes) CHECK(segments.index().bytes_of(home) == live);
  CHECK(segments.index().live_bytes() == sum);
}

}  // namespace

Incarnation::Incarnation(SimNode& node)
    : node_(node),
      id_(node.id),
      disk_(node.host),
      runtime_{node.host.loop, node.host.clock, node.host.rng, node.host.pool, disk_},
      jobs_(runtime_.clock) {}

MemberMeta Incarnation::meta() const {
  MemberMeta meta;
  meta.name = node_.config.name;
  meta.zone = node_.config.zone;
  meta.role = node_.config.role;
  meta.version = "sim";
  meta.level = node_.release;
  meta.gossip = gossip_address(node_.number);
  meta.rpc = {meta.gossip.host, 3902};
  meta.s3 = {meta.gossip.host, 3900};
  meta.capacity_bytes = node_.capacity_bytes;
  meta.free_bytes = node_.capacity_bytes / 2;
  return meta;
}

Task<Status> Incarnation::open_metadata() {
  target_ =
      std::make_unique<MemoryTarget>(runtime_.loop, node_.rows, [this] { return disk_gone(); });
  if (node_.fold_pace > Duration(0)) target_->pace = [this] { return pace_fold(); };
  if (node_.seek_max > Duration(0)) {
    target_->cache.emplace(runtime_.clock);
    target_->seek = [this] {
      const auto most = static_cast<uint64_t>(node_.seek_max.count());
      const Duration stall = node_.host.disk.faults.stalls_until - node_.host.loop.now();
      const Duration own(static_cast<int64_t>(runtime_.rng.below(most)));
      return node_.host.loop.sleep(dead_ ? Duration(0) : std::max(stall, own));
    };
  }
  KvOptions options;
  options.waits = &disk_waits_;
  options.dir = node_.config.meta_dir;
  options.journal_file_bytes = node_.journal_file_bytes;
  // A fold covers several of the smaller files.
  options.fold_bytes = node_.journal_file_bytes <= kFoldBytes ? 4 * kFoldBytes : kFoldBytes;
  options.fold_erased_passed = 256 * node_.dead_run_rows;
  options.batch_bytes_max = 64 * kKiB;
  options.folds_later = node_.number % 2 == 0;
  options.begins_small = node_.number % 3 == 1;
  options.fatal = [this](const Error& error) { disk_failed(error); };
  CO_TRY_STATUS(co_await runtime_.disk.make_dir(options.dir));
  CO_TRY(kv_, co_await open_kv(std::move(options), runtime_, *target_));
  if (node_.resumed_marks) {
    CO_TRY(const StartHistory history, load_start_history(*kv_));
    boot_ = history.back().boot;
    co_return kv_->write_unlogged(*node_.resumed_marks);
  }
  const uint64_t session = node_.witnessed ? runtime_.rng.next() | 1 : 0;
  CO_TRY(boot_, co_await count_start(*kv_, session));
  co_return Status{};
}

Status Incarnation::open_witness() {
  const bool resumed = std::exchange(node_.resumed_marks, std::nullopt).has_value();
  witness_ = std::make_unique<Witness>(runtime_, *kv_, *peers_, resumed || boot_ == 1);
  StartCheck& check = witness_->start_check();
  check.on_change = [this, &check] { storage_->rows().registers().stand_by(!check.cleared()); };
  check.on_forgot = check.on_superseded = [this](const std::string& why) {
    node_.trace.line("n{} gives up its ID: {}", node_.number, why);
    gives_up = true;
  };
  return witness_->load();
}

Task<void> Incarnation::pace_fold() {
  auto most = static_cast<uint64_t>(node_.fold_pace.count());
  return runtime_.clock.sleep(Duration(static_cast<int64_t>(runtime_.rng.below(most))));
}

// What main() does with exit code 74.
void Incarnation::disk_failed(const Error& error) {
  if (error.code == ErrorCode::kOverloaded) node_.on_trouble("overload counts as a disk failure");
  if (dead_) return;
  node_.trace.line("n{} stops: {}", node_.number, to_string(error));
  node_.crash(SimNode::Crash::kProcess);
}

void Incarnation::start_gossip() {
  GossipOptions options;
  options.secret.assign(reinterpret_cast<const char*>(node_.secret.bytes.data()),
                        node_.secret.bytes.size());
  options.boot = boot_;
  options.swim.config = *SwimConfig::profile(node_.config.gossip_profile);
  options.swim.self = id_;
  options.swim.meta = meta();
  options.swim.incarnation = boot_ << 20;
  // Also of a node without seeds: after its first start it knows its peers.
  for (size_t i = 0; i < node_.place.machines; ++i)
    if (i != node_.number) options.swim.seeds.push_back(gossip_address(i));
  datagrams_ = std::make_unique<SimDatagrams>(node_.wires, id_);
  options.connections = datagrams_.get();
  gossip_ = std::make_unique<Gossip>(std::move(options), runtime_.loop, runtime_.clock, *datagrams_,
                                     runtime_.rng);
  gossip_->on_change([this] {
    if (cluster_) cluster_->gossip_changed();
  });
  gossip_->on_fallback([this](NodeId node, uint32_t sequence) {
    if (!dead_ && !scope_.stop_requested()) scope_.spawn(answer_fallback(node, sequence));
  });
  membership_ = std::make_unique<GossipMembership>(*gossip_);
  gossip_->start();
}

Task<void> Incarnation::answer_fallback(NodeId node, uint32_t sequence) {
  PeerMessage ping;
  ping.head = "ping";
  auto answer =
      co_await calls().call(node, PeerService::kAdmin, std::move(ping), runtime_.clock.after(1s));
  if (answer && !scope_.stop_requested()) gossip_->fallback_acked(sequence);
}

Task<Result<PeerMessage>> Incarnation::serve(NodeId, PeerMessage request) { co_return request; }

Task<Status> Incarnation::open_cluster() {
  ClusterOptions options;
  options.meta = meta();
  options.has_seeds = !node_.config.seeds.empty() || !node_.founding_peers.empty();
  options.founding_peers = node_.founding_peers;
  options.partitions = node_.place.partitions;
  options.compresses = node_.compresses;
  options.disk_waits = &disk_waits_;
  options.rows_within = node_.sync_turn.value_or(options.rows_within);
  if (node_.balances) options.balance_from_fill = 0;
  options.level_pause = kSimLevelPause;
  if (witness_) {
    options.may_vote = [this] { return witness_->start_check().cleared(); };
    options.doubts.survey = [this] { return witness_->start_check().survey(); };
  }
  cluster_ = std::make_unique<Cluster>(std::move(options), runtime_, *kv_, calls(), *membership_);
  StorageTuning tuning;
  tuning.disk_waits = &disk_waits_;
  tuning.segment_bytes = kSimSegmentBytes;
  tuning.open_segments_max = 2;  // so that reads have to open files
  if (node_.id.bytes[0] % 2 == 0) tuning.hard_disk_dirs = {0};
  tuning.carried_bytes_max = node_.carried_bytes_max;
  tuning.measures_flushes = false;
  tuning.align_from_bytes = kSimAlignFromBytes;
  tuning.reclaim_pause = node_.reclaim_pause;
  tuning.resync.every = node_.resync_every;
  tuning.resync.large_from = node_.large_from;
  tuning.audit_pause = node_.audit_pause;
  tuning.sync_sizes = node_.sync_sizes;
  tuning.resync.work = node_.sync_turn.value_or(tuning.resync.work);
  tuning.body_pause = std::chrono::milliseconds(node_.id.bytes[0] % 3 == 0 ? 5000 : 100);
  tuning.erasure_pause = node_.erasure_pause;
  tuning.evict_below_percent = node_.evict_below_percent;
  tuning.sample_rng = &node_.sample_rng;
  tuning.has_aes = node_.has_aes;
  storage_ = std::make_unique<Storage>(runtime_, jobs_, node_.config, node_.secret, *kv_, calls(),
                                       *cluster_, boot_, tuning);
  configure_features();
  for (const std::string& dir : node_.config.data_dirs) {
    CO_TRY_STATUS(co_await runtime_.disk.make_dir(dir));
  }
  CO_TRY_STATUS(co_await storage_->open([this](const Error& error) { disk_failed(error); }));
  check_saved_counts(*kv_, storage_->blocks().service().segments());
  storage_->rows().registers().replica().limit_walks({.run_rows = node_.dead_run_rows});
  if (node_.id.bytes[1] % 2 == 0) storage_->blocks().repair().backlog_from = 2;
  if (witness_) storage_->rows().registers().stand_by(true);
  cluster_->use(storage_->mover());
  register_gate_ = std::make_unique<ReadyGate>(*cluster_, storage_->rows().registers());
  control_gate_ = std::make_unique<ReadyGate>(*cluster_, storage_->accounts().tables());
  block_gate_ = std::make_unique<ReadyGate>(*cluster_, storage_->blocks().service());
  calls().serve(PeerService::kBlock, *block_gate_);
  calls().serve(PeerService::kRegister, *register_gate_);
  calls().serve(PeerService::kControl, *control_gate_);
  calls().serve(PeerService::kAdmin, *this);
  cluster_->on_adopt([this](const LayoutState& state) {
    storage_->on_adopt(state);
    node_.on_layout(state);
  });
  co_return Status{};
}

void Incarnation::configure_features() {
  const FeatureList& features = storage_->features();
  features.get<EventsFeature>().make_sink = [this](const rows::TargetRow& target) {
    return node_.make_sink(*this, target);
  };
  auto& replication = features.get<ReplicationFeature>();
  replication.settings = node_.links;
  replication.make_carrier = [this](const LinkRef& link, CarrierDeps deps) {
    return (link->plain() ? node_.make_plain_carrier : node_.make_carrier)(*this, deps);
  };
  auto& migration = features.get<ImportFeature>();
  migration.settings = node_.imports;
  migration.make_old_store = [this](const rows::ImportRow&) { return node_.make_old_store(*this); };
}

Events& Incarnation::events() { return storage_->features().get<EventsFeature>().service(); }
Links& Incarnation::links() { return storage_->features().get<ReplicationFeature>().service(); }
Imports& Incarnation::imports() { return storage_->features().get<ImportFeature>().service(); }
Restorer& Incarnation::restorer() { return storage_->features().get<RestoreFeature>().service(); }

Task<Status> Incarnation::boot() {
  CO_TRY_STATUS(co_await open_metadata());
  peers_ = std::make_unique<SimPeers>(node_.net, id_, runtime_.clock);
  if (node_.witnessed) {
    CO_TRY_STATUS(open_witness());
  }
  start_gossip();
  CO_TRY_STATUS(co_await open_cluster());
  if (target_->cache) target_->cache->evict_all();
  peers_->up();
  cluster_started_ = true;
  CO_TRY_STATUS(co_await cluster_->start());
  if (witness_) witness_->start(*cluster_);
  // A start may block. A zombie does not know the rows that the next process has folded.
  if (target_->cache)
    target_->cache->on_blocked = [this](const std::string& row) {
      if (!dead_) node_.on_blocked(row);
    };
  if (cluster_->layout()) node_.on_layout(*cluster_->layout());
  scope_.spawn(serve_when_ready());
  co_return Status{};
}

Task<void> Incarnation::serve_when_ready() {
  bool ready = false;
  while (!ready && !scope_.stop_requested())
    ready = co_await cluster_->wait_ready(runtime_.clock.after(1s));
  if (scope_.stop_requested()) co_return;
  storage_->start();
  restorer().page_versions = 3;  // so that faults come between its pages
  if (node_.erasure_lead_bytes) storage_->erasure().lead_bytes_max = *node_.erasure_lead_bytes;
  cluster_->own().set_space(runtime_.clock.now(), node_.capacity_bytes,
                            node_.capacity_bytes / 2);  // it may have changed since
  serving_ = true;
  node_.trace.line("n{} serves", node_.number);
}

void Incarnation::die() {
  dead_ = true;
  if (peers_) peers_->down();
  if (datagrams_) datagrams_->down();
}

Task<void> Incarnation::wind_up(bool in_order) {
  if (std::exchange(winding_up_, true)) co_return;
  serving_ = false;
  scope_.request_stop();
  if (witness_) witness_->request_stop();
  co_await scope_.join();
  if (storage_) co_await storage_->take_leave();
  if (storage_) storage_->request_stop();
  if (cluster_started_) co_await cluster_->stop();
  if (storage_) co_await storage_->stop();
  if (witness_) co_await witness_->stop();
  if (gossip_) gossip_->stop(in_order);
  if (peers_) {
    peers_->down();
    co_await peers_->idle();
  }
  if (kv_ && in_order) (void)co_await kv_->fold();
  if (kv_) co_await kv_->close();
  if (!cluster_started_) co_return;  // its storage may not be open
  Blocks::Usage usage = storage_->blocks().service().usage();
  node_.bad_copies += usage.quarantined, node_.fetched_copies += usage.repaired;
  node_.leased_reads += storage_->rows().registers().local_reads().counts().leased;
}

SimNode::SimNode(SimNetwork& the_net, SimWires& the_wires, SimRng& rng, Trace& the_trace,
                 Place the_place)
    : net(the_net),
      wires(the_wires),
      host(the_net.loop(), rng, "n" + std::to_string(the_place.number)),
      trace(the_trace),
      number(the_place.number),
      place(the_place),
      capacity_bytes(kSimCapacity),
      rank_(static_cast<uint8_t>(rng.split("rank " + std::to_string(number)).below(256))) {
  id = node_id(rank_, number, 1);
  config.name = "n" + std::to_string(number);
  config.zone = "z" + std::to_string(number % place.zones);
  config.meta_dir = "/meta";
  config.data_dirs = {"/data"};
  config.gossip_profile = "lan";
  if (number > 0) config.seeds = {gossip_address(0).host};
  secret.bytes.fill(7);
  host.disk.on_power_loss = [this] {
    trace.line("n{} loses power", number);
    ++power_cuts;
    crash(Crash::kProcess);
  };
}

void SimNode::wipe() {
  CHECK(off());
  host.disk.wipe();
  rows = MemoryRows();
  id = node_id(rank_, number, life_ + 1);
  // It must not found a cluster of its own.
  if (config.seeds.empty()) config.seeds = {gossip_address(number + 1).host};
  trace.line("n{} is wiped", number);
}

void SimNode::start() {
  CHECK(off());
  life_ = id.bytes[2];
  host.disk.faults.no_descriptors_until = {};  // the previous process has released them
  now_ = std::make_shared<Incarnation>(*this);
  all_.push_back(now_);
  scope_.spawn(run(now_));
}

// Starts, then waits for nothing: a crash calls wind_up.
Task<void> SimNode::run(std::shared_ptr<Incarnation> one) {
  Status booted = co_await one->boot();
  one->booting = false;
  if (one->dead()) {
    co_await one->wind_up(false);
  } else if (!booted) {
    // Whoever mends it starts the node again, or replaces it.
    bool bad_disk =
        booted.is(ErrorCode::kIo) || (booted.is(ErrorCode::kCorrupt) && !rows.damaged.empty());
    const bool too_old = booted.is(ErrorCode::kNotImplemented) && release < kSimNewestRelease;
    if (too_old) release = kSimNewestRelease;  // its owner reads what it says
    trace.line("n{} does not start: {}", number, to_string(booted.error()));
    if (!one->disk_gone() && !bad_disk && !too_old)
      on_trouble("n" + std::to_string(number) + " does not start: " + to_string(booted.error()));
    crash(Crash::kProcess);
  }
}

void SimNode::crash(Crash how) {
  if (off()) return;
  std::shared_ptr<Incarnation> one = std::move(now_);
  now_ = nullptr;
  one->die();
  if (how != Crash::kProcess) ++power_cuts;
  if (how == Crash::kPower) host.disk.crash();
  if (how == Crash::kPowerDroppingAll) host.disk.crash_dropping_all();
  if (how == Crash::kProcess) host.disk.halt();
  if (!one->booting) scope_.spawn(bury(one));
}

// In a turn of its own: a crash may come from anywhere inside.
Task<void> SimNode::bury(std::shared_ptr<Incarnation> one) {
  co_await host.loop.yield();
  co_await one->wind_up(false);
}

Task<void> SimNode::stop() {
  if (off()) co_return;
  std::shared_ptr<Incarnation> one = now_;
  while (one->booting) co_await host.loop.sleep(10ms);
  if (one->dead() || one->winding_up()) co_return;
  co_await one->wind_up(true);
  if (now_ == one) now_ = nullptr;
}

Task<void> SimNode::end() {
  if (now_) crash(Crash::kProcess);
  co_await scope_.join();
}

}  // namespace covey::sim
