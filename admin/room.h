// What the cluster can still take, with its copies and zones, for `covey status`. Pure.
#pragma once

#include <optional>
#include <vector>

#include "admin/health.h"
#include "gossip/ring/room.h"

namespace covey {

// What is on one box, and what its disks have left.
struct BoxSpace {
  uint64_t capacity_bytes = 0;       // what it offers
  uint64_t block_bytes = 0;          // of objects
  uint64_t garbage_bytes = 0;        // deleted blocks, which compaction gives back
  uint64_t row_bytes = 0;            // metadata and small bodies
  std::vector<uint64_t> free_bytes;  // of each disk of data_dirs
  // Of the disk of meta_dir, with what rows have given up, where it is none of those.
  std::optional<uint64_t> rows_free_bytes;
  std::optional<SlowSpace> slow;
  bool refuses = false;  // large uploads: a disk is full
  uint64_t used_bytes() const { return block_bytes + row_bytes; }
};
// How much more of objects it takes, if their sizes are like those of the objects there are.
uint64_t room_on(const BoxSpace& box);

// How much each member can still take; of those that do not answer what they said last.
std::vector<uint64_t> free_bytes(const Layout& layout, const std::vector<NodeView>& nodes);

// "bytes": of objects, each counted once, when everything is empty; "free_bytes": what can still
// come; "full_first": the node that ends it before the others would; "one_more_box": what that
// would make of "bytes". Null while no member holds anything.
Json room_json(const Layout& layout, const std::vector<NodeView>& nodes,
               const std::optional<Growth>& growth);

}  // namespace covey
