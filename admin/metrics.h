// What /metrics says of the release, the members, and memory and queues.
#pragma once

#include "base/core/level.h"
#include "gossip/ring/topology.h"
#include "report/metric_text.h"

namespace covey {

void tell_release(MetricText& out);
void tell_members(MetricText& out, const Topology& topology);
void tell_levels(MetricText& out, const Levels& levels);

}  // namespace covey
