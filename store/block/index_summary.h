// IndexSummary: what a start would otherwise learn by scanning the block index. It is valid as long
// as the index is unchanged and the segment files match its digest.
#pragma once

#include <cstdint>
#include <map>

#include "store/block/segment_files.h"

namespace covey {

struct IndexSummary {
  uint64_t segments_digest = 0;
  std::map<PartitionId, uint64_t> live_bytes;
};

// Covers which files are present, how much of each is, and the counts of their records.
uint64_t segments_digest(const SegmentFiles& files);

// Updates the segments' rows, whose counts are usually older than the last deletions. REQUIRES: no
// block is written or dropped any more. Errors: those of Kv.
Task<Status> store_segment_counts(Kv& kv, const SegmentFiles& files);

}  // namespace covey
