#pragma once

#include <cstdint>
#include <optional>
#include <vector>

namespace covey {

// The part of a node's bytes that is on its slow disks.
struct SlowSpace {
  uint64_t used_bytes = 0, free_bytes = 0;
};

// What is on one box, and what its disks have left.
struct BoxSpace {
  uint64_t capacity_bytes = 0;       // what it offers
  uint64_t block_bytes = 0;          // of objects
  uint64_t garbage_bytes = 0;        // deleted blocks, which compaction gives back
  uint64_t row_bytes = 0;            // metadata and small bodies
  uint64_t reserved_bytes = 0;       // that an arbiter's blocks leave to rows
  std::vector<uint64_t> free_bytes;  // of each disk of data_dirs
  // Of the disk of meta_dir, with what rows have given up, where it is none of those.
  std::optional<uint64_t> rows_free_bytes;
  std::optional<SlowSpace> slow;
  bool refuses = false;  // large uploads: a disk is full
  uint64_t used_bytes() const { return block_bytes + row_bytes; }
};

}  // namespace covey
