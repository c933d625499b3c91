#include "store/block/segment_jobs.h"

#include "base/async/work_budget.h"
#include "base/core/human.h"

namespace covey {
namespace {

constexpr size_t kCompactionsPerRound = 8;
constexpr Duration kSegmentJobPause = std::chrono::seconds(5);

// It goes on while there is garbage, with rests: a coded terabyte leaves thousands of segments.
// While blocks wait for their repair, it also searches the garbage for them.
Task<Status> compact_all(Runtime runtime, Scope& scope, SegmentStore& segments,
                         const RepairQueue& repairs) {
  WorkBudget budget(runtime, Work::kCompaction, &scope,
                    {.rest_min = kShortestRest, .rest_max = kSegmentJobPause});
  for (bool more = true; more && !scope.stop_requested();) {
    for (size_t i = 0; i < kCompactionsPerRound && more && !scope.stop_requested(); ++i) {
      CO_TRY(more, co_await segments.compact_one());
      if (more || repairs.size() == 0) continue;
      CO_TRY(more, co_await segments.compaction().search_one());
    }
    if (more) (void)co_await budget.rest();
  }
  co_return Status();
}

Task<Status> evict_all(Runtime runtime, Scope& scope, SegmentStore& segments) {
  WorkBudget budget(runtime, Work::kCompaction, &scope, {.rest_min = kShortestRest});
  while (!scope.stop_requested()) {
    CO_TRY(const bool evicted, co_await segments.evict_one());
    if (!evicted) break;
    CO_TRY_STATUS(co_await outcome_of(segments.compact_one()));
    (void)co_await budget.rest();
  }
  co_return Status();
}

}  // namespace

Job compaction_job(Runtime runtime, SegmentStore& segments, const RepairQueue& repairs) {
  Job job;
  job.name = "compaction";
  job.pass = [&, runtime](Scope& scope) { return compact_all(runtime, scope, segments, repairs); };
  job.pause = every(kSegmentJobPause);
  job.warns = true;
  return job;
}

Job eviction_job(Runtime runtime, SegmentStore& segments) {
  Job job;
  job.name = "slow-disks";
  job.pass = [&, runtime](Scope& scope) { return evict_all(runtime, scope, segments); };
  job.pause = every(kSegmentJobPause);
  job.progress = [&segments] {
    return JobProgress{human_size(segments.slow_bytes()) + " on slow disks"};
  };
  job.warns = true;
  return job;
}

}  // namespace covey
