// What /metrics says of S3 requests, by operation.
#pragma once

#include "report/metric_text.h"
#include "s3gw/ops/request_counters.h"

namespace covey {

void tell_requests(MetricText& out, const RequestCounters& requests);
// The sums that earlier releases told (old_metrics.cpp).
void tell_old_requests(MetricText& out, const RequestCounters& requests);

}  // namespace covey
