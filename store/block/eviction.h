// Eviction: when the fast folders of a node fill up, what nobody has read for the longest time goes
// to its slow ones, a segment at a time. Small bodies stay.
//
// Loop thread only.
#pragma once

#include "store/block/compaction.h"

namespace covey {

class Eviction {
 public:
  Eviction(const SegmentOptions& options, Runtime runtime, Kv& kv, SegmentFiles& files,
           Tiers& tiers, Compaction& compaction)
      : options_(options),
        runtime_(runtime),
        kv_(kv),
        files_(files),
        tiers_(tiers),
        compaction_(compaction) {}

  // As SegmentStore::evict_one.
  Task<Result<bool>> evict_one();

 private:
  Status note_reads();
  Task<Result<std::vector<bool>>> crowded_dirs();

  const SegmentOptions& options_;
  Runtime runtime_;
  Kv& kv_;
  SegmentFiles& files_;
  Tiers& tiers_;
  Compaction& compaction_;
};

}  // namespace covey
