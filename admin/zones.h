// Zones: which sites may fail. Pure.
#pragma once

#include <optional>
#include <vector>

#include "admin/health.h"

namespace covey {

// Whether each zone may fail now, judged as `covey node check` judges a node. Sorted by name, and
// empty if all members share one zone. `buckets`: as for judge_departure().
std::vector<api::ZoneVerdict> judge_zones(const LayoutState& layout,
                                          const std::vector<NodeView>& nodes,
                                          const std::vector<BucketRef>* buckets);

// Names the zones that a quorum needs even while all other nodes are healthy.
std::optional<Problem> zone_problem(const LayoutState& layout);

}  // namespace covey
