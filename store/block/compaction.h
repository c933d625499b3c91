// Compaction: a closed segment that is mostly garbage is rewritten and removed. The live records
// are durable elsewhere, and the index says so, before the old file goes.
//
// Loop thread only.
#pragma once

#include <cstdint>

#include "base/async/runtime.h"
#include "store/block/block_index.h"
#include "store/block/damaged_blocks.h"
#include "store/block/segment_files.h"
#include "store/block/segment_reader.h"
#include "store/block/tiers.h"
#include "store/meta/kv.h"

namespace covey {

class Compaction {
 public:
  Compaction(Disk& disk, Kv& kv, SegmentFiles& files, BlockIndex& index, DamagedBlocks& damaged,
             SegmentReader& reader, Tiers& tiers);

  // As SegmentStore::compact_one.
  Task<Result<bool>> compact_one();
  // Moves all but the small bodies of a closed segment to the slow tier. False: it is busy.
  Task<Result<bool>> evict(uint64_t segment);

 private:
  uint64_t most_garbage() const;
  Task<Status> compact(uint64_t segment);
  Task<Status> move_live(uint64_t segment, bool evicts);
  Task<Status> remove_segment(uint64_t segment);

  Disk& disk_;
  Kv& kv_;
  SegmentFiles& files_;
  BlockIndex& index_;
  DamagedBlocks& damaged_;
  SegmentReader& reader_;
  Tiers& tiers_;
  bool running_ = false;
};

}  // namespace covey
