// SegmentReader: reads blocks and verifies them. What compaction moves while it is read is looked
// for again. A bad copy is set aside.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "store/block/block_index.h"
#include "store/block/damaged_blocks.h"
#include "store/block/neighbours.h"
#include "store/block/read_streams.h"
#include "store/block/segment_files.h"
#include "store/block/segment_format.h"
#include "store/block/segment_options.h"

namespace covey {

class SegmentReader {
 public:
  SegmentReader(const SegmentOptions& options, SegmentFiles& files, BlockIndex& index,
                DamagedBlocks& damaged)
      : options_(options), files_(files), index_(index), damaged_(damaged) {}

  struct Stored {
    Blob bytes;
    uint32_t block_bytes = 0;  // of the whole block
  };
  static constexpr uint32_t kWholeBlock = UINT32_MAX;  // as a size
  // As the functions of SegmentStore with these names.
  Task<Result<Stored>> get(BlockKey key, uint32_t offset, uint32_t size, CheckedBy by);
  Task<Result<RecordHead>> head_of(BlockKey key);
  using Record = std::pair<RecordHead, Blob>;
  Task<Result<Record>> read_record(BlockKey key);

  // As Blocks::prefetch.
  Task<void> prefetch(std::vector<BlockKey> keys);

  // As first_neighbours(), for the kind of disk that has the first block.
  std::span<const PlacedBlock> neighbours_in(std::span<const PlacedBlock> blocks) const;
  // As read_record() for each block, but with one read and without the index if all is well. A
  // block whose file is gone gets kNotFound. REQUIRES: `blocks` came from neighbours_in(), and
  // outlives the task.
  Task<std::vector<Result<Record>>> read_neighbours(std::span<const PlacedBlock> blocks);

  struct Copy {
    std::optional<BlockPlace> place;
    Blob row;  // without a place: a small body that has not moved yet
    uint32_t bytes() const {
      return place ? place->payload_bytes : static_cast<uint32_t>(row.size());
    }
  };
  // Errors: kNotFound, kCorrupt, kIo.
  Task<Result<Copy>> locate(BlockKey key);

 private:
  bool seeks_slowly(uint64_t segment) const;
  Task<Result<Blob>> read_at(BlockPlace place, uint32_t offset, uint32_t size, CheckedBy by);
  Task<Result<Blob>> read_uncached(uint64_t segment, uint64_t start, uint64_t bytes);
  Status unreadable(const BlockKey& key, const BlockPlace& place, int tries, Error error);

  const SegmentOptions& options_;
  SegmentFiles& files_;
  BlockIndex& index_;
  DamagedBlocks& damaged_;
  ReadStreams streams_;
};

}  // namespace covey
