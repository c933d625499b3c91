// ScrubReader: verifies a range of the block index in the order of the disk.
//
// It first lists the range, then reads the listed records from the lowest segment to the highest.
// Since the index decides what is read, a record that has vanished from its file is found too.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "store/block/place_order.h"
#include "store/block/segment_store.h"

namespace covey {

// The index up to a block, or up to the start of a partition.
struct IndexCursor {
  PartitionId home = 0;
  std::optional<BlockId> done;  // of its blocks
  auto operator<=>(const IndexCursor&) const = default;
};

// How far a ScrubReader has come. It may be stored, and given to another one.
struct ScrubRange {
  IndexCursor end;
  std::pair<uint64_t, uint32_t> read_to;  // the position of the last block that was verified

  static constexpr std::pair<uint64_t, uint32_t> kAll{UINT64_MAX, UINT32_MAX};
  bool is_read() const { return read_to == kAll; }
};

// A restart repeats the listing of one range, and each range takes a sweep over the disk.
inline constexpr PlaceOrder::Limits kScrubRangeLimits{8 * kMiB, 16'000'000};

class ScrubReader {
 public:
  // Without `resumed`, the range ends after `partitions` or at the limits. `segments` outlives it.
  ScrubReader(Runtime runtime, SegmentStore& segments, IndexCursor begin, PartitionId partitions,
              std::optional<ScrubRange> resumed, PlaceOrder::Limits limits);

  struct Step {
    uint64_t blocks = 0, bytes = 0, bad_blocks = 0;  // all 0 while it lists
  };
  // Lists a page of the index, or verifies a few MiB. Bad blocks are set aside. Errors: kOverloaded
  // (try again); after any other, the reader is of no use.
  Task<Result<Step>> step();
  // nullopt: its end is not known yet.
  const std::optional<ScrubRange>& range() const { return range_; }

 private:
  Task<Status> list();
  Task<Result<Step>> verify(std::span<const PlacedBlock> neighbours);

  SegmentStore& segments_;
  PlaceOrder order_;
  IndexCursor listed_, end_;
  std::optional<ScrubRange> range_;
};

}  // namespace covey
