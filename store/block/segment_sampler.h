// SegmentSampler: reads and verifies a few random blocks of one data directory, past the page cache
// and through freshly opened files. That shows whether the disk still returns what the index lists.
//
// The index cannot be searched by directory, so a sample takes the next live record behind a random
// position in a random segment.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/async/rng.h"
#include "store/block/block_index.h"
#include "store/block/segment_files.h"
#include "store/block/segment_reader.h"
#include "store/block/segment_watch.h"

namespace covey {

class SegmentSampler {
 public:
  // Everything outlives it.
  SegmentSampler(const SegmentOptions& options, Rng& rng, SegmentFiles& files, BlockIndex& index,
                 SegmentReader& reader, const SegmentWatch& watch)
      : options_(options),
        rng_(rng),
        files_(files),
        index_(index),
        reader_(reader),
        watch_(watch) {}

  struct Sample {
    uint32_t good_blocks = 0;
    std::string damage;  // the first that was found; empty: none
  };
  // An error says nothing about the disk. Errors: kOverloaded, kUnavailable, those of the index.
  Task<Result<Sample>> sample(size_t dir);

 private:
  std::vector<uint64_t> choose_segments(size_t dir);
  uint64_t live_bytes(uint64_t segment) const;
  Task<Status> sample_segment(uint64_t segment, Sample& sample);
  Task<Result<std::optional<BlockKey>>> find_block(uint64_t segment, File& file, uint64_t end);
  Task<Status> verify(BlockKey key, Sample& sample);

  const SegmentOptions& options_;
  Rng& rng_;
  SegmentFiles& files_;
  BlockIndex& index_;
  SegmentReader& reader_;
  const SegmentWatch& watch_;
};

}  // namespace covey
