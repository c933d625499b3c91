// Compaction: a closed segment that is mostly garbage is rewritten and removed. The live records
// are durable elsewhere, and the index says so, before the old file goes.
//
// That the index does not name a record is no proof that it is garbage. So every head in the file
// is read first, and a good record goes only if its version was given back, if this node has the
// block elsewhere, or if this node does not need the block (adr/0022-missing-disks.md).
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "base/async/runtime.h"
#include "store/block/block_index.h"
#include "store/block/damaged_blocks.h"
#include "store/block/record_walk.h"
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
  // Reads the heads of one segment with garbage, and puts needed blocks back into the index.
  // False: every segment was searched, or it is busy.
  Task<Result<bool>> search_one();
  // Coding has freed a part of the segment. Compaction then takes it for a small gain, too.
  void set_thinned(uint64_t segment) {
    if (files_.contains(segment)) files_.at(segment).thinned = true;
  }
  // A segment whose file is only missing may come back, and does not count.
  bool is_removed(uint64_t segment) const { return !files_.contains(segment); }

  // Whether this node should have a block that it lacks. Empty: it has no such duty.
  std::function<bool(const BlockKey&)> needs;

 private:
  enum class Purpose { kSearch, kCompact, kEvict };
  uint64_t most_garbage() const;
  Task<Status> compact(uint64_t segment);
  Task<Status> walk(uint64_t segment, Purpose purpose);
  Task<void> reread(uint64_t segment);
  Task<Status> rescue(File& file, RecordWalk::Record record);
  // Empties `records`.
  Task<Status> move_all(std::vector<RecordWalk::Record>& records, Purpose purpose);
  Task<Status> move_hidden(uint64_t segment);
  Task<Status> move(PlacedBlock block, SegmentReader::Record live, Purpose purpose);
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
