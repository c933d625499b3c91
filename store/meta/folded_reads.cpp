#include "store/meta/folded_reads.h"

#include <algorithm>
#include <utility>

#include "base/async/work_budget.h"
#include "store/meta/snapshot_file.h"

namespace covey {
namespace {

constexpr uint64_t kVerifyStepBytesMin = 256 * kKiB;
// Each step waits for two turns of the loop, which are long while other jobs walk over cold pages.
constexpr uint64_t kVerifyStepsPerSecond = 32;

}  // namespace

Task<Result<KvSnapshot>> FoldedReads::snapshot(std::string path, uint64_t bytes_per_second) {
  if (running_ || closing_)
    co_return fail(ErrorCode::kOverloaded,
                   "another snapshot is in progress; wait for it to finish");
  running_ = true;
  auto done = co_await snapshot_now(std::move(path), bytes_per_second);
  running_ = false;
  ended_.set();
  co_return std::move(done);
}

Task<Result<KvSnapshot>> FoldedReads::snapshot_now(std::string path, uint64_t bytes_per_second) {
  CO_TRY_STATUS(co_await rows_.fold());
  // So that position and rows are of one fold; later ones do no harm.
  co_await rows_.folds_ended();
  if (durability_.failed()) co_return durability_.error();
  CO_TRY(std::optional<FoldPosition> position, target_.position());
  KvSnapshot snapshot;
  if (position) snapshot.sequence = position->sequence, snapshot.generation = position->generation;
  snapshot.made_ms = runtime_.clock.wall_now().ms;
  SnapshotSource source{target_, closing_};
  co_return co_await write_snapshot(runtime_.disk, runtime_.clock, source, snapshot,
                                    std::move(path), bytes_per_second);
}

Task<Status> FoldedReads::verify(uint64_t bytes_per_second) {
  if (running_ || closing_)
    co_return fail(ErrorCode::kOverloaded, "a snapshot is in progress; wait for it to finish");
  running_ = true;
  Status sound = co_await verify_now(bytes_per_second);
  running_ = false;
  ended_.set();
  co_return sound;
}

Task<Status> FoldedReads::verify_now(uint64_t bytes_per_second) {
  co_await rows_.folds_ended();
  CO_TRY(std::unique_ptr<FoldCheck> check, target_.check());
  const uint64_t bytes = std::max(kVerifyStepBytesMin, bytes_per_second / kVerifyStepsPerSecond);
  WorkBudget budget(runtime_, Work::kMetadata, nullptr, {.bytes_per_second = bytes_per_second});
  budget.limits.rest_max = Duration(std::chrono::seconds(1)) / kVerifyStepsPerSecond;
  for (uint64_t read = bytes; check; read += bytes) {
    Result<bool> done = false;
    std::function<void()> step = [&check, &done, bytes] { done = check->step(bytes); };
    co_await target_.aside(std::move(step));
    if (!done) co_return std::unexpected<Error>(done.error());
    if (*done) break;
    if (target_.wants_haste(read)) {
      budget.begin();
    } else {
      CO_TRY_STATUS(co_await budget.rest(bytes));
    }
    if (closing_ || durability_.failed() || target_.wants_cursors_back())
      co_return fail(ErrorCode::kOverloaded, "the metadata check was interrupted");
  }
  co_return Status();
}

Task<void> FoldedReads::close() {
  closing_ = true;
  while (running_) {
    ended_.reset();
    co_await ended_.wait();
  }
}

}  // namespace covey
