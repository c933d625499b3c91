#include "store/sync/audit.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/human.h"
#include "store/sync/due_time.h"

namespace covey {
namespace {

// With the default settings: an hour for each 100,000 objects, and a week at most.
constexpr uint64_t kSizePerAuditPause = 100'000, kAuditPausesMax = 168;
// The resync waits for a turn on the rows.
constexpr Duration kAuditRowsTurn = std::chrono::seconds(1);
// A collection reads all rows, so it waits for a proportional number of tombstones.
constexpr uint64_t kRowsPerTombstone = 20;

// Repeats a call that pauses at its deadline until it finishes. `budget` outlives the task.
template <class T>
Task<Result<T>> in_turns(WorkBudget& budget, std::function<Task<Result<T>>()> turn) {
  while (true) {
    Result<T> done = co_await turn();
    CO_TRY_STATUS(co_await budget.rest());
    if (!done.is(ErrorCode::kTimeout)) co_return done;
  }
}

}  // namespace

Duration audit_pause(Duration shortest, uint64_t size) {
  const uint64_t pauses = std::clamp<uint64_t>(size / kSizePerAuditPause, 1, kAuditPausesMax);
  const Duration longest = std::max<Duration>(shortest, std::chrono::hours(kAuditPausesMax));
  return std::min(shortest, longest / static_cast<int64_t>(pauses)) * static_cast<int64_t>(pauses);
}

Duration Audit::stretch(Duration shortest) const {
  uint64_t sum = 0;
  for (const auto& [partition, size] : deps_.resync.large_partitions()) sum += size;
  return audit_pause(shortest, sum);
}

Job Audit::job() {
  Job job;
  job.name = "audit";
  job.pass = [this](Scope& scope) { return pass(scope); };
  job.pause = every(std::min(deps_.shortest_pause, deps_.collection_pause));
  job.due = [this] { return !due_partitions().empty(); };
  job.progress = [this] { return progress(); };
  return job;
}

JobProgress Audit::progress() const {
  JobProgress progress;
  if (size_left_ == 0) return progress;
  progress.doing =
      fmt::format("checking large partitions: {}%", 100 * size_done_ / (size_done_ + size_left_));
  const auto elapsed_ms = static_cast<uint64_t>(ms_of(deps_.runtime.clock.now() - began_));
  if (size_done_ > 0)
    progress.doing += fmt::format(
        ", about {} left", human_span(static_cast<int64_t>(elapsed_ms * size_left_ / size_done_)));
  return progress;
}

bool Audit::needs_comparison(PartitionId partition) {
  return deps_.runtime.clock.now() >=
         states_[partition].due.value_or(started_ + deps_.shortest_pause);
}

bool Audit::needs_collection(PartitionId partition) {
  return states_[partition].collections_owed > 0 &&
         all_alive(deps_.topology, replicas_of(deps_.topology, partition).others);
}

// With their sizes.
std::map<PartitionId, uint64_t> Audit::due_partitions() {
  std::map<PartitionId, uint64_t> due;
  for (const auto& [partition, size] : deps_.resync.large_partitions()) {
    if (deps_.resync.behind(partition)) continue;
    State& state = states_[partition];
    const uint64_t tombstones = deps_.changes.tombstones(partition);
    if ((tombstones - state.tombstones) * kRowsPerTombstone > size)
      state.tombstones = tombstones, state.collections_owed = kWalksToCollect;
    if (needs_comparison(partition) || needs_collection(partition)) due[partition] = size;
  }
  return due;
}

Task<Status> Audit::pass(Scope& scope) {
  const std::map<PartitionId, uint64_t> due = due_partitions();
  began_ = deps_.runtime.clock.now(), size_done_ = 0;
  for (const auto& [partition, size] : due) size_left_ += size;
  WorkBudget budget(deps_.runtime, Work::kRows, &scope, {.rest_min = kShortestRest});
  Status all;
  for (const auto& [partition, size] : due) {
    if (scope.stop_requested()) break;
    Status done;
    if (needs_comparison(partition)) done = co_await compare(partition, budget);
    if (!scope.stop_requested() && needs_collection(partition)) {
      Status collected = co_await collect(partition, budget);
      if (done) done = std::move(collected);
    }
    if (all) all = std::move(done);
    size_done_ += size, size_left_ -= size;
  }
  size_left_ = 0;
  co_return all;
}

Task<Status> Audit::compare(PartitionId partition, WorkBudget& budget) {
  State& state = states_[partition];
  Clock& clock = deps_.runtime.clock;
  const std::string name = fmt::format("audit/{}", partition);
  const Duration pause = stretch(deps_.shortest_pause);
  if (!state.due) {
    const Duration left = co_await time_until_due(deps_.kv, clock, name, pause);
    state.due = clock.after(left);
    if (left > Duration(0)) co_return Status();
  }
  state.due = clock.after(deps_.shortest_pause);  // if it fails
  std::optional<RowComparison> comparison;
  const std::function<Task<Result<RowSyncReport>>()> rows = [&] {
    return deps_.rows.catch_up(partition, deps_.runtime.clock.after(kAuditRowsTurn), &comparison);
  };
  CO_TRY(const RowSyncReport report, co_await in_turns(budget, rows));
  // Without cursors the resync meets these rows too, and reports them.
  for (const NodeId& node : replicas_of(deps_.topology, partition).others)
    if (report.left > 0) deps_.rows.cursors().erase(partition, node);
  if (!report.caught_up()) co_return fail(ErrorCode::kUnavailable, report.why);
  const std::function<Task<Result<BlockRepair::Report>>()> blocks = [&] {
    return deps_.blocks.catch_up(partition, deps_.runtime.clock.after(kBlocksTurn));
  };
  CO_TRY_STATUS(co_await outcome_of(in_turns(budget, blocks)));
  state.due = clock.after(pause);
  if (pause > deps_.shortest_pause) save_due_time(deps_.kv, clock, name, pause);
  state.collections_owed = kWalksToCollect;
  co_return Status();
}

Task<Status> Audit::collect(PartitionId partition, WorkBudget& budget) {
  const std::function<Task<Result<size_t>>()> turn = [&] {
    return deps_.rows.collect_tombstones(partition, deps_.runtime.clock.after(kAuditRowsTurn));
  };
  CO_TRY_STATUS(co_await outcome_of(in_turns(budget, turn)));
  --states_[partition].collections_owed;
  co_return Status();
}

}  // namespace covey
