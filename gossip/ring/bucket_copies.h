// The partition with the rows of all buckets has more replicas than the others, because every
// request needs the row of its bucket. With five replicas any two nodes may die
// (docs/internals/adr/0016-bucket-copies.md).
#pragma once

#include "gossip/ring/layout.h"

namespace covey {

inline constexpr uint32_t kBucketCopies = 5;

// How many replicas that partition should have among these members: kBucketCopies, or as many as
// the other partitions where more would not help.
uint32_t bucket_copies(const std::vector<Member>& members);

// Adds the missing replicas to `layout`, which assign_layout() has just made from `before`. Old
// replicas stay where possible; new ones get the tenure `epoch`.
void add_bucket_copies(const Layout& before, uint32_t epoch, Layout& layout);

// Whether replicas have to be added, because the cluster has reached the level for them, has grown,
// or was recovered.
bool lacks_bucket_copies(const LayoutState& state);

}  // namespace covey
