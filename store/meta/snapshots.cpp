#include "store/meta/snapshots.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/core/human.h"
#include "base/core/log.h"
#include "store/meta/journal_archive.h"
#include "store/meta/snapshot_file.h"

namespace covey {
namespace {

constexpr size_t kKept = 2;
constexpr const char* kLeftoverEndings[] = {"", ".new"};
constexpr Duration kSnapshotTick = std::chrono::seconds(1);
// What is left free for others: a 20th of the file system, within these bounds.
constexpr uint64_t kReserveMin = 192 * kMiB, kReserveMax = 4 * kGiB;
constexpr uint64_t kJournalBytesMin = 64 * kMiB;

}  // namespace

uint64_t snapshot_reserve(uint64_t total_bytes) {
  return std::clamp(total_bytes / 20, kReserveMin, kReserveMax);
}

Task<Result<std::vector<SnapshotFile>>> list_snapshots(Disk& disk, std::string folder) {
  std::vector<SnapshotFile> found;
  auto names = co_await disk.list(folder);
  if (names.is(ErrorCode::kNotFound)) co_return found;
  if (!names) co_return std::unexpected<Error>(names.error());
  for (const std::string& name : *names) {
    if (!is_snapshot_name(name)) continue;
    auto covers = co_await read_snapshot_header(disk, folder + "/" + name);
    if (covers.is(ErrorCode::kIo) || covers.is(ErrorCode::kOverloaded))
      co_return std::unexpected<Error>(covers.error());
    if (covers)
      found.push_back({name, *covers});
    else
      log_warn("{}; ignoring this file", covers.error().message);
  }
  std::sort(found.begin(), found.end(), [](const SnapshotFile& a, const SnapshotFile& b) {
    return a.covers.sequence < b.covers.sequence;
  });
  co_return found;
}

Task<Status> Snapshots::open() {
  started_ = runtime_.clock.now();
  CO_TRY_STATUS(co_await runtime_.disk.make_dir(folders_.snapshots()));
  CO_TRY_STATUS(co_await runtime_.disk.make_dir(folders_.archive()));
  CO_TRY_STATUS(co_await look());
  co_await look_at_space();
  co_return Status();
}

Snapshots::Written Snapshots::written() const {
  return {kv_.durable_sequence(), kv_.journal_state().first_unarchived};
}

Task<Status> Snapshots::look() {
  const Written before = written();
  CO_TRY(std::vector<std::string> names, co_await runtime_.disk.list(folders_.archive()));
  std::vector<Copy> copies;
  for (const std::string& name : names) {
    auto generation = archived_generation(name);
    if (!generation) continue;
    auto known = std::find_if(copies_.begin(), copies_.end(),
                              [&](const Copy& copy) { return copy.generation == *generation; });
    if (known != copies_.end()) {
      copies.push_back(*known);
      continue;
    }
    auto file = co_await runtime_.disk.open(folders_.archive() + "/" + name, Disk::Open::kRead);
    if (file.is(ErrorCode::kOverloaded)) co_return std::unexpected<Error>(file.error());
    if (file) copies.push_back({*generation, (*file)->size()});
  }
  copies_ = std::move(copies);
  CO_TRY(kept_, co_await list_snapshots(runtime_.disk, folders_.snapshots()));
  looked_ = before;
  co_return Status();
}

// Other data goes first: when space is short no further copies are made, and of what is there only
// the newest snapshot stays with what belongs to it.
Task<void> Snapshots::look_at_space() {
  auto space = co_await runtime_.disk.space(folders_.top);
  if (!space) co_return;
  total_bytes_ = space->total_bytes;
  short_of_space_ = space->free_bytes < snapshot_reserve(space->total_bytes);
  if (!short_of_space_ || kept_.size() < kKept) co_return;
  Status pruned = co_await prune(1);
  if (!pruned) log_warn("cannot remove an old metadata snapshot: {}", to_string(pruned.error()));
}

uint64_t Snapshots::journal_bytes_since(uint64_t generation) const {
  uint64_t bytes = 0;
  for (const Copy& copy : copies_) bytes += copy.generation >= generation ? copy.bytes : 0;
  return bytes;
}

// Every journal since the newest snapshot, or since the first, is here or still in use.
bool Snapshots::covered() const {
  KvJournalState journal = kv_.journal_state();
  uint64_t next = kept_.empty() ? 1 : kept_.back().covers.generation;
  if (next < journal.after_skipped) return false;
  for (const Copy& copy : copies_) next += copy.generation == next;
  return next >= journal.first_unarchived;
}

bool Snapshots::due() const {
  TimePoint now = runtime_.clock.now();
  if (short_of_space_ || now < not_before_) return false;
  if (!covered()) return now - started_ >= settings_.first_after;
  uint64_t enough =
      std::max(kJournalBytesMin, std::min(settings_.journal_bytes, total_bytes_ / 20));
  if (kept_.empty()) {
    Duration interval = settings_.interval;
    return now - started_ >= interval || journal_bytes_since(0) >= enough;
  }
  enough = std::max(enough, 2 * kept_.back().covers.bytes);
  if (journal_bytes_since(kept_.back().covers.generation) >= enough) return true;
  return is_old();
}

// REQUIRES: a snapshot is kept.
bool Snapshots::is_old() const {
  const int64_t current_ms = std::max(current_ms_, kept_.back().covers.made_ms);
  return runtime_.clock.wall_now().ms - current_ms >= ms_of(settings_.interval);
}

// Unlogged rows do not count: a rebuild finds them again.
bool Snapshots::lacks_nothing() const {
  return !kept_.empty() && kept_.back().covers.sequence == kv_.durable_sequence();
}

Task<Status> Snapshots::prune(size_t snapshots) {
  while (kept_.size() > snapshots) {
    std::string name = kept_.front().name;
    CO_TRY_STATUS(co_await runtime_.disk.remove(folders_.snapshots() + "/" + name));
    kept_.erase(kept_.begin());
  }
  if (kept_.empty()) co_return Status();
  const uint64_t needed = kept_.front().covers.generation;
  while (!copies_.empty() && copies_.front().generation < needed) {
    std::string name = archive_name(copies_.front().generation);
    Status removed = co_await runtime_.disk.remove(folders_.archive() + "/" + name);
    if (!removed && !removed.is(ErrorCode::kNotFound)) co_return removed;
    copies_.erase(copies_.begin());
  }
  co_return Status();
}

Task<Result<KvSnapshot>> Snapshots::make() {
  std::string fresh = folders_.snapshots() + "/next";
  for (const char* ending : kLeftoverEndings) {  // a crash leaves these, and their space is needed
    Status gone = co_await runtime_.disk.remove(fresh + ending);
    if (!gone && !gone.is(ErrorCode::kNotFound)) co_return std::unexpected<Error>(gone.error());
  }
  CO_TRY(DiskSpace space, co_await runtime_.disk.space(folders_.top));
  // How large it will be is not known before; the last one is a good guess.
  const uint64_t expected = kept_.empty() ? uint64_t{kMiB} : kept_.back().covers.bytes * 3 / 2;
  const uint64_t for_sorting = expected > kSnapshotSortBytes ? kept_.back().covers.bytes : 0;
  uint64_t wanted = snapshot_reserve(space.total_bytes) + expected + for_sorting;
  if (runtime_.clock.now() < too_little_until_)
    wanted = std::max(wanted, too_little_bytes_ + too_little_bytes_ / 4);
  if (space.free_bytes < wanted)
    co_return fail(
        ErrorCode::kNoSpace,
        fmt::format(
            "{} has {} MiB free, but a snapshot requires {} MiB; free up space on that disk",
            folders_.top, space.free_bytes / kMiB, wanted / kMiB));
  // Only the verifier reports damage to the node, which then replaces its metadata.
  CO_TRY_STATUS(co_await verifier_.pass());
  Result<KvSnapshot> written = co_await kv_.snapshot(fresh, settings_.bytes_per_second);
  too_little_bytes_ = written.is(ErrorCode::kNoSpace) ? space.free_bytes : 0;
  too_little_until_ = runtime_.clock.after(settings_.interval);
  CO_TRY(KvSnapshot made, std::move(written));
  CO_TRY_STATUS(
      co_await runtime_.disk.rename(fresh, folders_.snapshots() + "/" + snapshot_name(made)));
  CO_TRY_STATUS(co_await runtime_.disk.sync_dir(folders_.snapshots()));
  co_return made;
}

Task<Status> Snapshots::take() {
  running_ = true;
  if (std::exchange(asked_, false)) too_little_bytes_ = 0;
  auto made = co_await make();
  Status done;
  if (!made) done = std::unexpected<Error>(made.error());
  if (done) done = co_await look();
  if (done) done = co_await prune(kKept);
  running_ = false;
  ++attempts_;
  trouble_ = done ? "" : done.error().message;
  not_before_ = done ? TimePoint() : runtime_.clock.after(settings_.retry);
  if (!done) co_return done;
  log_info("created metadata snapshot {}: {}, {} MiB", snapshot_name(*made),
           human_count(made->rows, "row"), made->bytes / kMiB);
  co_return Status();
}

Job Snapshots::job() {
  Job job;
  job.name = "snapshots";
  job.pass = [this](Scope& scope) { return pass(scope); };
  job.pause = every(kSnapshotTick);
  job.due = [this] { return asked_ || runtime_.clock.now() >= next_look_; };
  job.progress = [this] {
    JobProgress progress;
    progress.doing = running_ ? "creating a metadata snapshot"
                              : human_count(kept_.size(), "snapshot") + " retained";
    if (running_) progress.bytes_per_second = settings_.bytes_per_second;
    return progress;
  };
  job.warns = true;
  return job;
}

// Looks whether one is due, and makes it.
Task<Status> Snapshots::pass(Scope& scope) {
  next_look_ = runtime_.clock.after(settings_.check);
  Status looked;
  if (asked_ || written() != looked_) looked = co_await look();
  co_await look_at_space();
  if (lacks_nothing() && is_old()) current_ms_ = runtime_.clock.wall_now().ms;
  bool now = asked_ || due();
  if (!now || scope.stop_requested()) co_return looked;
  co_return co_await take();
}

Snapshots::Progress Snapshots::progress() const {
  Progress progress;
  progress.kept = kept_;
  progress.journal_bytes = journal_bytes_since(0);
  progress.running = running_ || asked_;
  if (!kept_.empty()) progress.current_ms = std::max(current_ms_, kept_.back().covers.made_ms);
  progress.attempts = attempts_;
  progress.covered = covered();
  progress.trouble = trouble_;
  if (short_of_space_ && trouble_.empty())
    progress.trouble =
        "the data disk is low on space; metadata snapshots and journal archiving are suspended";
  return progress;
}

}  // namespace covey
