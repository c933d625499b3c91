// What `covey status` and /metrics say of coded bodies. Pure.
#pragma once

#include "admin/health.h"
#include "report/metric_text.h"
#include "store/erasure/figures.h"

namespace covey {

api::ErasureFigures to_api(const ErasureFigures& figures);
void tell_erasure(MetricText& out, const ErasureFigures& figures);

// Of the nodes that answer together.
api::Coding coding_of(const std::vector<NodeView>& nodes, uint32_t tolerance = 1);
// While a replica of coded bodies is down.
std::optional<Problem> coded_at_risk(const std::vector<NodeView>& nodes);

}  // namespace covey
