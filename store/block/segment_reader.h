// SegmentReader: reads blocks and verifies them. What compaction moves while it is read is looked
// for again. A bad copy is set aside.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "store/block/block_index.h"
#include "store/block/damaged_blocks.h"
#include "store/block/segment_files.h"
#include "store/block/segment_format.h"

namespace covey {

class SegmentReader {
 public:
  SegmentReader(SegmentFiles& files, BlockIndex& index, DamagedBlocks& damaged)
      : files_(files), index_(index), damaged_(damaged) {}

  struct Stored {
    Blob bytes;
    uint32_t block_bytes = 0;  // of the whole block
  };
  // As the functions of SegmentStore with these names.
  Task<Result<Stored>> get(BlockKey key, uint32_t offset, uint32_t size, CheckedBy by);
  Task<Result<RecordHead>> head_of(BlockKey key);
  Task<Result<std::pair<RecordHead, Blob>>> read_record(BlockKey key);

 private:
  Task<Result<Blob>> read_at(BlockPlace place, uint32_t offset, uint32_t size, CheckedBy by);
  Task<Result<std::pair<RecordHead, Blob>>> record_at(BlockPlace place, BlockKey key);
  Status unreadable(const BlockKey& key, const BlockPlace& place, int tries, Error error);

  SegmentFiles& files_;
  BlockIndex& index_;
  DamagedBlocks& damaged_;
};

}  // namespace covey
