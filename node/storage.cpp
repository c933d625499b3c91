#include "node/storage.h"

#include "proto/protocol.h"
#include "store/erasure/service.h"
#include "store/meta/kv_store.h"
#include "store/objects/tables/row_gaps.h"
#include "store/sync/audit.h"
#include "store/sync/body_mover.h"
#include "store/sync/changed_blocks.h"
#include "store/sync/checkpoint.h"
#include "store/table/local_reads_setting.h"

namespace covey {
namespace {

bool is_catching_up(Storage& storage) {
  return storage.resync_progress().behind > 0 ||
         !storage.blocks().repair().checks().gaps().unchecked.empty();
}

Task<Status> wait_and_run(Storage& storage, Clock& clock, Scope& scope, Task<Status> pass) {
  constexpr uint64_t kCostlyScanBytes = 4 * kGiB;
  constexpr Duration kPause = std::chrono::seconds(5), kWaitMax = std::chrono::hours(1);
  const BlockIndex& index = storage.blocks().service().segments().index();
  const TimePoint until = clock.after(kWaitMax);
  while (index.live_bytes() >= kCostlyScanBytes && is_catching_up(storage) && clock.now() < until) {
    const bool goes_on = co_await scope.sleep(clock, kPause);
    if (!goes_on) co_return Status();
  }
  co_return co_await std::move(pass);
}

Task<Result<Blob>> read_first_block(SegmentStore& segments, PartitionId home, VersionId version) {
  CO_TRY(SegmentReader::Stored stored,
         co_await segments.get({home, {version, 0}}, 0, SegmentReader::kWholeBlock));
  co_return std::move(stored.bytes);
}

void pack_rows_if_allowed(Kv& kv, const LayoutState& state) {
  if (state.level >= kPackedRowsLevel) row_templates_of(kv).start_packing(find_row_gaps);
}

// A job that scans all metadata would take the page cache and the loop from a catch-up.
Job after_catch_up(Storage& storage, Clock& clock, Job job) {
  job.pass = [&storage, &clock, pass = std::move(job.pass)](Scope& scope) {
    return wait_and_run(storage, clock, scope, pass(scope));
  };
  return job;
}

}  // namespace

Storage::Storage(Runtime runtime, Jobs& jobs, const Config& config, const SecretRing& secrets,
                 Kv& kv, Peers& peers, Topology& topology, uint64_t boot, StorageTuning tuning)
    : runtime_(runtime),
      jobs_(jobs),
      config_(config),
      secrets_(secrets),
      kv_(kv),
      peers_(peers),
      topology_(topology),
      boot_(boot),
      tuning_(tuning),
      memory_(runtime.loop, runtime.clock, config.memory_cap_bytes) {}

Levels Storage::levels() {
  Levels all{
      {"memory_bodies_bytes", memory_.bodies.used(), memory_.bodies.limit()},
      {"memory_small_bodies_bytes", memory_.small_bodies.used(), memory_.small_bodies.limit()},
      {"memory_copies_bytes", memory_.copies.used(), memory_.copies.limit()},
      {"memory_reads_bytes", memory_.reads.used(), memory_.reads.limit()}};
  for (const Levels& some : {kv_.levels(), rows_->registers().levels(), rows_->merged().levels(),
                             blocks_->service().levels()})
    all.insert(all.end(), some.begin(), some.end());
  return all;
}

Storage::~Storage() { CHECK(scope_.running() == 0); }

Task<Status> Storage::open(std::function<void(const Error&)> fatal) {
  SegmentOptions segments;
  segments.reads_whole_blocks = config_.gateway_loops > 0;
  segments.dirs = config_.data_dirs;
  segments.slow_dirs = config_.slow_dirs;
  segments.evict_below_percent = tuning_.evict_below_percent;
  segments.is_arbiter = config_.role == NodeRole::kArbiter;
  segments.capacity_bytes = config_.capacity_bytes;
  segments.cache = {config_.cache_dir, config_.cache_bytes};
  segments.written_ms = tuning_.written_ms;
  segments.hard_disk_dirs = tuning_.hard_disk_dirs;
  segments.carried_bytes_max = tuning_.carried_bytes_max;
  segments.waits = tuning_.disk_waits;
  segments.sample_rng = tuning_.sample_rng;
  segments.segment_bytes = tuning_.segment_bytes;
  segments.align_from_bytes = tuning_.align_from_bytes;
  segments.boot = boot_;
  segments.open_files_max = tuning_.open_segments_max;
  segments.is_replicated = [this] {
    return topology_.layout() && topology_.layout()->current.copies > 1;
  };
  segments.fatal = std::move(fatal);
  blocks_ = std::make_unique<BlockLayer>(runtime_, scope_, memory_, config_, kv_, peers_, topology_,
                                         std::move(segments));
  if (tuning_.measures_flushes)
    blocks_->service().has_slow_flushes = [this] { return flushes_slowly(kv_); };
  CO_TRY_STATUS(co_await blocks_->open());
  rows_ = std::make_unique<RowLayer>(runtime_, scope_, kv_, peers_, topology_, boot_);
  std::vector<const RegisterTable*> tables;
  for (const auto& feature : features_)
    for (const RegisterTable* table : feature->tables()) tables.push_back(table);
  CO_TRY_STATUS(co_await rows_->open(tuning_.sync_sizes, std::move(tables)));
  LogCursors& cursors = rows_->sync().cursors();
  changed_blocks_ = std::make_unique<ChangedBlocks>(runtime_.clock, kv_, topology_,
                                                    change_log_of(kv_), cursors, blocks_->repair());
  checkpoint_ = std::make_unique<Checkpoint>(
      Checkpoint::Deps{kv_, topology_, blocks_->service().segments(), cursors,
                       blocks_->repair().checks(), *changed_blocks_});
  CO_TRY_STATUS(co_await checkpoint_->restore());
  rows_->registers().replica().await_block = [this](PartitionId home, VersionId version,
                                                    TimePoint deadline) {
    return blocks_->service().await_copy({home, {version, 0}}, deadline);
  };
  rows_->registers().replica().read_moved_body =
      std::bind_front(read_first_block, std::ref(blocks_->service().segments()));
  accounts_ = std::make_unique<Accounts>(runtime_, scope_, kv_, peers_, topology_);
  const std::vector<std::string> secrets = raw_secrets(secrets_);
  CO_TRY_STATUS(accounts_->open(secrets));
  auto follow_switch = [this](std::string_view) {
    rows_->registers().local_reads().leases().set_enabled(are_local_reads_on(accounts_->tables()));
  };
  follow_switch({});
  accounts_->tables().on_change(kLocalReadsTable, follow_switch);
  for (const auto& feature : features_) feature->open(metadata_stage(), secrets);
  erasure_ = std::make_unique<ErasureService>(
      ErasureService::Deps{runtime_, scope_, kv_, peers_, topology_, blocks_->service(),
                           accounts_->tables(), tuning_.erasure_pause});
  mover_ = std::make_unique<StorageMover>(runtime_, kv_, rows_->registers(), rows_->sync(),
                                          blocks_->repair(), blocks_->probe(), accounts_->tables(),
                                          *erasure_, topology_);
  co_return Status{};
}

void Storage::on_adopt(const LayoutState& state) {
  rows_->registers().on_epoch_change();
  pack_rows_if_allowed(kv_, state);
  if (objects_) objects_->cipher_choice().choose(state);
}

MetadataStage Storage::metadata_stage() {
  return {runtime_, config_, kv_, peers_, topology_, rows_->registers(), *accounts_};
}

ObjectStage Storage::object_stage() {
  return {metadata_stage(),  objects_->store(),  objects_->expirer(),
          objects_->sizes(), objects_->quotas(), erasure_->classes()};
}

void Storage::start_sync() {
  resync_ = std::make_unique<Resync>(runtime_, kv_, rows_->sync(), rows_->registers(),
                                     accounts_->tables(), topology_, tuning_.resync);
  resync_->catch_up_blocks = [this](PartitionId partition, TimePoint deadline, TimePoint since) {
    return outcome_of(blocks_->repair().catch_up(partition, deadline, since));
  };
  resync_->purge_blocks = [this](PartitionId partition, TimePoint deadline) {
    return blocks_->repair().purge(partition, deadline);
  };
  resync_->block_bytes = [this](PartitionId partition) {
    return blocks_->repair().estimate(partition);
  };
  resync_->has_all_blocks = [this](PartitionId partition) {
    return blocks_->repair().checks().is_complete(partition);
  };
  blocks_->repair().knows_lost_objects = [this] { return objects_->losses().count() > 0; };
  blocks_->watch().on_change = [this] { resync_->files_changed(); };
  auto behind = [this](PartitionId partition) { return resync_->behind(partition); };
  rows_->usage().behind = behind;
  objects_->expirer().behind = behind;
  Acceptor& acceptor = rows_->registers().acceptor();
  resync_->save_checkpoint = [this] { return checkpoint_->save(); };
  resync_->changed_blocks = changed_blocks_.get();
  const Duration pause = kOrphanDelays * config_.reclaim_delay;
  audit_ = std::make_unique<Audit>(
      Audit::Deps{runtime_, kv_, topology_, acceptor.changes(), rows_->sync(), blocks_->repair(),
                  *resync_, tuning_.resync.every, tuning_.audit_pause.value_or(pause)});
  const auto stretch = [this](Duration usual) { return audit_->stretch(usual); };
  jobs_.start(scope_, after_catch_up(*this, runtime_.clock, audit_->job()));
  jobs_.start(scope_, after_catch_up(*this, runtime_.clock, blocks_->orphans().job(stretch)));
  jobs_.start(scope_, blocks_->refusals().job(pause));
}

void Storage::start() {
  if (topology_.layout()) pack_rows_if_allowed(kv_, *topology_.layout());
  objects_ =
      std::make_unique<ObjectLayer>(ObjectLayer::Deps{runtime_, scope_, memory_, config_, kv_,
                                                      topology_, *blocks_, *rows_, *accounts_},
                                    tuning_.reclaim_pause, tuning_.has_aes);
  objects_->cipher_choice().start();
  start_sync();
  for (Job& job : blocks_->service().jobs()) jobs_.start(scope_, std::move(job));
  jobs_.start(scope_, blocks_->scrub().job());
  blocks_->probe().start(jobs_, scope_);
  body_mover_ = std::make_unique<BodyMover>(runtime_, kv_, topology_, blocks_->service());
  body_mover_->start(jobs_, scope_, tuning_.body_pause);
  if (config_.role == NodeRole::kArbiter) jobs_.start(scope_, blocks_->arbiter_job());
  jobs_.start(scope_, after_catch_up(*this, runtime_.clock, erasure_->job()));
  jobs_.start(scope_, objects_->losses().job());
  jobs_.start(scope_, accounts_->tables().job());
  accounts_->tables().missed().start(jobs_, scope_);
  jobs_.start(scope_, rows_->merged().job());
  jobs_.start(scope_, objects_->reclaimer().job());
  jobs_.start(scope_, objects_->expirer().job());
  jobs_.start(scope_, objects_->rewrapper().job());
  jobs_.start(scope_, resync_->job());
  jobs_.start(scope_, rows_->usage().job());
  std::vector<Job> feature_jobs;
  for (const auto& feature : features_)
    for (Job& job : feature->start(object_stage())) feature_jobs.push_back(std::move(job));
  for (Job& job : feature_jobs) jobs_.start(scope_, std::move(job));
}

void Storage::end_waiting(TimePoint deadline) {
  if (blocks_) blocks_->service().transfer().lines().stop_at(deadline);
  for (const auto& feature : features_) feature->end_waiting();
}

Task<void> Storage::take_leave() {
  if (accounts_) co_await rows_->registers().local_reads().leases().give_back();
  co_await features_.stop();
}

void Storage::request_stop() {
  scope_.request_stop();
  if (rows_) rows_->request_stop();
}

Task<void> Storage::stop() {
  request_stop();
  co_await features_.stop();
  if (rows_) co_await rows_->stop();
  co_await scope_.join();
  if (blocks_) co_await blocks_->close();
  if (resync_) (void)co_await checkpoint_->save();
}

}  // namespace covey
