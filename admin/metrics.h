// The numbers of /metrics that belong to no part of the admin API.
#pragma once

#include "base/core/level.h"
#include "gossip/ring/topology.h"
#include "report/metric_text.h"
#include "s3gw/ops/request_counters.h"

namespace covey {

void tell_release(MetricText& out);
void tell_members(MetricText& out, const Topology& topology);
void tell_levels(MetricText& out, const Levels& levels);
void tell_process(MetricText& out);  // under the names that Prometheus' own libraries use
void tell_requests(MetricText& out, const RequestCounters& requests);
// The sums that earlier releases told (old_metrics.cpp).
void tell_old_requests(MetricText& out, const RequestCounters& requests);

}  // namespace covey
