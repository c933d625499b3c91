// Compares a bucket with its counterpart in another cluster: first every version here with what
// stands there, then the list there with what stands here.
#pragma once

#include <string>

#include "features/replication/core/cluster_calls.h"

namespace covey {

// As Carrier::check. `calls` and everything in `deps` outlive the call.
Task<Result<CheckPage>> check_cluster(ClusterCalls& calls, CarrierDeps deps, BucketRef bucket,
                                      Destination to, std::string from);

}  // namespace covey
