#include "node/local_metadata.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>

#include "admin/own_problems.h"
#include "base/core/log.h"
#include "base/core/node_names.h"
#include "box/data_owner.h"
#include "box/metadata_place.h"
#include "cluster/amnesia/own_starts.h"
#include "node/storage.h"
#include "store/meta/open_kv.h"

namespace covey {

// The store holds next to nothing, and its disks are far from full.
static bool may_begin_small(const KvOptions& options) {
  namespace fs = std::filesystem;
  constexpr uint64_t kFileBytesMax = 1 * kMiB, kFreeBytesMin = 2 * kGiB;
  std::error_code error;
  for (const std::string& dir : {options.dir, options.journal_dir})
    if (fs::space(dir, error).available < kFreeBytesMin || error) return false;
  const uint64_t bytes = fs::file_size(options.dir + "/meta.mdb", error);
  return error || bytes <= kFileBytesMax;
}

LocalMetadata::LocalMetadata(const Config& config, Runtime runtime,
                             std::function<void(const Error&)> fatal)
    : config_(config), runtime_(runtime), fatal_(std::move(fatal)), check_note_(config.meta_dir) {}

Task<Status> LocalMetadata::open(const SecretRing& secrets) {
  start_.fresh = ::access(config_.identity_file().c_str(), F_OK) != 0;
  CO_TRY(identity_, load_or_create_identity(config_.identity_file()));
  CO_TRY_STATUS(co_await open_store(secrets));
  if (!start_.fresh && start_.boot == 1) {
    std::string old = config_.identity_file(), kept = old + ".without-metadata";
    if (::rename(old.c_str(), kept.c_str()) != 0)
      co_return fail(ErrorCode::kIo, "cannot move " + old + " aside");
    start_.fresh = true;
    CO_TRY(identity_, load_or_create_identity(old));
    log_warn("no metadata found; starting with a new ID (the old ID is saved in {})", kept);
  }
  log_info("starting node {} ({}) in zone {}", config_.name, short_name(identity_.id),
           config_.zone);
  co_return co_await own_data_dirs(config_, identity_.id, start_.fresh, *kv_);
}

Task<Status> LocalMetadata::open_store(const SecretRing& secrets) {
  CO_TRY_STATUS(metadata_not_lost(config_));
  // Before a journal is read: one of another node would be taken for this one's.
  auto copy = load_identity_copy(identity_copy(config_), secrets);
  if (copy && copy->identity.id != identity_.id)
    co_return fail(
        ErrorCode::kDenied,
        fmt::format(
            "{} belongs to node {} ({}), not to this node. If disks were swapped, swap them back; "
            "otherwise see \"When metadata is lost\" in docs/operate/recovery.md",
            config_.data_dirs.front(), copy->name, short_name(copy->identity.id)));
  KvOptions options = kv_options(config_);
  CO_TRY_STATUS(co_await runtime_.disk.make_dir(options.journal_dir));
  auto in_place = [config = config_] { return keep_metadata_in_place(config); };
  Status kept = co_await runtime_.cpu.run(in_place);
  if (!kept) log_warn("{}", kept.error().message);
  options.fatal = [this](const Error& error) {
    error.code == ErrorCode::kCorrupt ? met_damage(error) : fatal_(error);
  };
  options.waits = &disk_waits_;
  options.begins_small = may_begin_small(options);
  options.may_archive = [this] { return !snapshots_ || snapshots_->may_archive(); };
  const bool unchecked = check_note_.begin_unchecked();
  options.check = !unchecked, options.check_as_read = unchecked;
  options.folds_later = true;
  options.damaged = [this](const Error& error) { met_damage(error); };
  VerifierSettings verified;
  verified.interval = config_.metadata_check_interval;
  verified.file = config_.meta_dir + "/meta.mdb";
  if (!unchecked) verified.verified = runtime_.clock.wall_now();
  verified.passed = [this] { check_note_.end(); };
  auto opened = co_await open_local_kv(std::move(options), runtime_);
  if (opened.is(ErrorCode::kCorrupt)) check_note_.found_damage();
  if (opened && !unchecked) check_note_.end();
  // Without the data directory's disk nothing is known about the journal.
  if (opened.is(ErrorCode::kCorrupt) && is_own(config_.data_dirs.front()))
    damaged_ = opened.error().message;
  CO_TRY(kv_, std::move(opened));
  (void)::unlink(config_.damage_note().c_str());
  SnapshotSettings settings;
  settings.interval = config_.snapshot_interval;
  MetaFolders folders(config_.data_dirs.front());
  verifier_ = std::make_unique<Verifier>(runtime_, *kv_, std::move(verified));
  if (unchecked) {
    log_info(
        "the metadata is large, so pages are verified when they are read and a full check runs in "
        "the background");
    verifier_->ask();
  }
  snapshots_ =
      std::make_unique<Snapshots>(runtime_, *kv_, *verifier_, std::move(folders), settings);
  CO_TRY_STATUS(co_await snapshots_->open());
  CO_TRY(start_.boot, co_await count_start(*kv_, runtime_.rng.next() | 1));
  co_return Status{};
}

// Pages that are checked as they are read may show damage at any step of the start.
void LocalMetadata::met_damage(const Error& error) {
  if (damaged_) return;
  damaged_ = error.message;
  check_note_.found_damage();
  if (started_) on_damage(*damaged_);
}

bool LocalMetadata::is_own(const std::string& data_dir) const {
  auto owner = owner_of_data_dir(data_dir);
  return owner && *owner == identity_.id;
}

void LocalMetadata::start(Jobs& jobs) {
  started_ = true;
  if (damaged_) on_damage(*damaged_);
  jobs.start(scope_, snapshots_->job());
  jobs.start(scope_, verifier_->job());
  const Compactor::Troubles troubles{[this] { verifier_->ask(); }, fatal_};
  jobs.start(scope_, compactor_.emplace(runtime_, lmdb_of(*kv_), config_.meta_dir, troubles).job());
}

Task<void> LocalMetadata::close() {
  if (!kv_) co_return;
  co_await runtime_.loop.yield();  // damage is told a turn after it was met
  Status folded;
  if (!damaged_) folded = co_await kv_->fold();
  if (!folded) log_warn("cannot checkpoint the journal: {}", folded.error().message);
  co_await kv_->close();  // cancels a snapshot
  co_await scope_.join();
  check_note_.end();
}

std::vector<Problem> LocalMetadata::problems() const {
  std::vector<Problem> problems =
      slow_disk_problems(config_.name, disk_waits_, runtime_.clock.now());
  Snapshots::Progress snapshots = snapshots_->progress();
  if (snapshots.trouble.empty()) return problems;
  Problem problem;
  problem.kind = "no-metadata-copy", problem.node = config_.name;
  problem.what =
      fmt::format("node {}: metadata backups are incomplete: {}", config_.name, snapshots.trouble);
  problem.means =
      "no data is lost, but some metadata would be unrecoverable if the metadata disks of all "
      "nodes failed";
  problem.next = {"create a snapshot: covey meta snapshot"};
  problems.push_back(std::move(problem));
  return problems;
}

}  // namespace covey
