// ReadStreams: notices clients that read small blocks in the order of a segment file, so that a
// hard disk reads ahead for them (docs/internals/adr/0038-disk-order.md). The kernel follows only
// one stream per file, but a refill stores a folder as one sequence per partition.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "store/block/segment_files.h"

namespace covey {

class ReadStreams {
 public:
  struct Range {
    uint64_t start = 0, bytes = 0;
  };
  // Notes a read of the block. Returns the part of its file that is worth reading now.
  std::optional<Range> follow(const BlockPlace& place);

 private:
  struct Stream {
    uint64_t segment = 0;
    uint64_t end = 0, prefetched_to = 0;  // `end`: of the furthest record that was read
    uint64_t reads = 0, last_read = 0;    // `last_read`: a value of `reads_`
  };

  std::array<Stream, 32> streams_;
  uint64_t reads_ = 0;
};

}  // namespace covey
