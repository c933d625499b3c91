// The background jobs that rewrite segments. The arguments outlive the jobs.
#pragma once

#include "base/async/jobs.h"
#include "store/block/repair_queue.h"
#include "store/block/segment_store.h"

namespace covey {

Job compaction_job(Runtime runtime, SegmentStore& segments, const RepairQueue& repairs);
// REQUIRES: segments.has_slow_dirs().
Job eviction_job(Runtime runtime, SegmentStore& segments);

}  // namespace covey
