// What /metrics says of this process, under the names that Prometheus' own libraries use.
#pragma once

#include "report/metric_text.h"

namespace covey {

void tell_process(MetricText& out);

}  // namespace covey
