// The choice of a new bucket's id. The id decides which few partitions hold all of the bucket's
// objects, so with a purely random one some nodes fill up long before the others.
#pragma once

#include <cstdint>
#include <functional>

#include "base/core/ids.h"
#include "gossip/ring/layout.h"

namespace covey {

// Of many ids from `draw`, the one whose shards fit the members' capacities best.
BucketId choose_bucket_id(const Layout& layout, uint32_t shards,
                          const std::function<BucketId()>& draw);

}  // namespace covey
