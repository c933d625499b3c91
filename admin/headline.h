// Headline: the one sentence of `covey status`. It follows from the worst problem, whichever node
// has noticed it. Pure.
#pragma once

#include <vector>

#include "admin/health.h"

namespace covey {

struct HealthFacts {
  const LayoutState& layout;
  const std::vector<NodeView>& nodes;
  const std::vector<BucketRef>* buckets;  // null: nobody could tell
  Outage outage;                          // as things are
  size_t down = 0;                        // members that do not answer
};

// Fills in the summary and the flags of a Health that has its problems and `unserved`.
void conclude(const HealthFacts& facts, Health& health);

}  // namespace covey
