// Neighbours: records that lie so close together in a segment that one read gets them all.
#pragma once

#include <cstddef>
#include <span>
#include <utility>

#include "store/block/segment_files.h"

namespace covey {

struct PlacedBlock {
  BlockKey key;
  BlockPlace place;

  // Sorts blocks as they lie in their files.
  std::pair<uint64_t, uint32_t> position() const { return {place.segment, place.start}; }
  uint64_t end() const { return place.start + place.record_bytes(); }
};

inline constexpr uint64_t kNeighboursBytesMax = 2 * kMiB;
// The gap that is cheaper to read than to skip. A hard disk reads 1 MiB in the time of a seek.
inline constexpr uint64_t kHardDiskGapBytes = 512 * kKiB, kFlashGapBytes = 16 * kKiB;

// The first block and its neighbours. REQUIRES: `blocks` is sorted by position, and not empty.
inline std::span<const PlacedBlock> first_neighbours(std::span<const PlacedBlock> blocks,
                                                     uint64_t gap_bytes,
                                                     uint64_t bytes_max = kNeighboursBytesMax) {
  const BlockPlace& first = blocks.front().place;
  size_t count = 1;
  while (count < blocks.size() && blocks[count].place.segment == first.segment &&
         blocks[count].place.start <= blocks[count - 1].end() + gap_bytes &&
         blocks[count].end() <= first.start + bytes_max)
    ++count;
  return blocks.first(count);
}

}  // namespace covey
