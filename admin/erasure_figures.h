// What `covey status` and /metrics say of coded bodies. Pure.
#pragma once

#include "admin/health.h"
#include "report/metric_text.h"
#include "store/erasure/figures.h"

namespace covey {

Json to_json(const ErasureFigures& figures);
ErasureFigures erasure_figures_from(const Json& json);
void tell_erasure(MetricText& out, const ErasureFigures& figures);

// Of the nodes that answer together. Beside the sums it has "two_boxes_bytes": the most that the
// loss of two boxes would take, and "two_boxes_then_bytes": the same with every class coded.
Json coding_json(const std::vector<NodeView>& nodes);
// While a replica of coded bodies is down.
std::optional<Problem> coded_at_risk(const std::vector<NodeView>& nodes);

}  // namespace covey
