// What buckets hold, as the replicas count it, against their rows and against full listings.
#pragma once

#include <set>
#include <string>

#include "tests/sim/cluster/world.h"

namespace covey::sim {

// Where the replica's counts of a partition differ from its rows; empty: nowhere.
std::string miscounted(SimNode& node, PartitionId partition);
// Where a node's answer for the whole cluster differs from what it lists; empty: nowhere. A bucket
// with versions may count an object twice after a write that broke off: `without` are left out.
Task<std::string> missized(std::shared_ptr<Incarnation> at, std::set<BucketId> without,
                           TimePoint deadline);

}  // namespace covey::sim
