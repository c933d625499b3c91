#include "store/meta/compactor.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/core/human.h"
#include "base/core/log.h"
#include "store/meta/lmdb_compaction.h"
#include "store/meta/snapshots.h"

namespace covey {
namespace {

// Folds alone can leave some tens of MiB unused.
constexpr uint64_t kCompactFromBytes = 128 * kMiB;
constexpr uint64_t kCompactBytesPerSecond = 16 * kMiB;
constexpr uint64_t kCompactLeavesBytes = 64 * kMiB;  // beside the reserve, for what comes meanwhile
constexpr Duration kCompactLookEvery = std::chrono::seconds(10);
constexpr Duration kCompactPause = std::chrono::hours(1);  // spares a card

}  // namespace

// The copy then writes no more than it frees.
bool is_worth_compacting(RowSpace space) {
  return space.reusable_bytes >= std::max(space.used_bytes, kCompactFromBytes);
}

Job Compactor::job() {
  Job job;
  job.name = "metadata-compaction";
  job.pass = [this](Scope& scope) { return pass(scope); };
  job.pause = every(kCompactLookEvery);
  job.due = [this] {
    return runtime_.clock.now() >= not_before_ && LmdbCompaction::is_possible(lmdb_) &&
           is_worth_compacting(lmdb_.space());
  };
  job.progress = [this] {
    if (!running_) return JobProgress();
    return JobProgress{"compacting the metadata file", copied_bytes_,
                       std::max(copied_bytes_, lmdb_.space().used_bytes), kCompactBytesPerSecond};
  };
  job.warns = true;
  return job;
}

Task<Status> Compactor::pass(Scope& scope) {
  const RowSpace before = lmdb_.space();
  WorkBudget budget(runtime_, Work::kMetadata, &scope,
                    {.bytes_per_second = kCompactBytesPerSecond});
  LmdbCompaction::AfterStep go_on = [this, &budget](uint64_t bytes) {
    return after_step(budget, bytes);
  };
  running_ = true, copied_bytes_ = 0;
  Status done = co_await check_room();
  LmdbCompaction compaction(lmdb_);
  if (done) done = co_await compaction.run(std::move(go_on));
  running_ = false;
  not_before_ = runtime_.clock.after(kCompactPause);
  if (!done && compaction.is_in_doubt()) troubles_.fatal(done.error());
  if (done.is(ErrorCode::kCorrupt)) troubles_.check();
  if (!done) co_return done.is(ErrorCode::kCancelled) ? Status() : done;
  const RowSpace after = lmdb_.space();
  log_info("compacted the metadata file from {} to {}",
           human_size(before.used_bytes + before.reusable_bytes),
           human_size(after.used_bytes + after.reusable_bytes));
  co_return Status();
}

Task<Status> Compactor::after_step(WorkBudget& budget, uint64_t copied_bytes) {
  CO_TRY_STATUS(co_await budget.rest(copied_bytes - std::exchange(copied_bytes_, copied_bytes)));
  // New rows may come faster than they are copied.
  if (const RowSpace now = lmdb_.space(); now.reusable_bytes < now.used_bytes / 2)
    co_return fail(ErrorCode::kCancelled,
                   "compaction is no longer needed: new metadata has reused the free space");
  co_return co_await check_room();
}

Task<Status> Compactor::check_room() {
  CO_TRY(const DiskSpace disk, co_await runtime_.disk.space(dir_));
  const RowSpace rows = lmdb_.space();
  const uint64_t wanted = rows.used_bytes - std::min(rows.used_bytes, copied_bytes_) +
                          snapshot_reserve(disk.total_bytes) + kCompactLeavesBytes;
  if (disk.free_bytes >= wanted) co_return Status();
  co_return fail(ErrorCode::kNoSpace,
                 fmt::format("{} has {} free, but compaction requires {}; compaction would shrink "
                             "the metadata file by {}",
                             dir_, human_size(disk.free_bytes), human_size(wanted),
                             human_size(rows.reusable_bytes)));
}

}  // namespace covey
