// SegmentRecovery: finds the segments when a node starts, and what they hold that the index does
// not know. It is made for one start.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <functional>

#include "base/async/runtime.h"
#include "store/block/block_index.h"
#include "store/block/segment_files.h"
#include "store/block/tiers.h"
#include "store/meta/kv.h"

namespace covey {

class SegmentRecovery {
 public:
  // `recovered` is called for each block that the index did not know.
  SegmentRecovery(Runtime runtime, Kv& kv, SegmentFiles& files, BlockIndex& index, Tiers& tiers,
                  uint64_t segment_bytes, std::function<void(BlockKey)> recovered);

  // Errors: kCorrupt, kIo, kNoSpace.
  Task<Status> run();

 private:
  Task<Status> forget_old_index();
  Segment& add(uint64_t segment);
  Status read_rows();
  Task<Status> open_segments(std::vector<uint64_t> ids, size_t dir);
  Task<Status> find_file(uint64_t id, size_t dir);
  Task<Status> scan(uint64_t segment, File& file);
  Task<Status> save_found(uint64_t unless_below);

  Runtime runtime_;
  Kv& kv_;
  SegmentFiles& files_;
  BlockIndex& index_;
  Tiers& tiers_;
  uint64_t segment_bytes_;
  std::function<void(BlockKey)> recovered_;
  uint64_t unsaved_bytes_ = 0;  // of segments: the next start would read them again
};

}  // namespace covey
