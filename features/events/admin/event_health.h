// The problems and the metrics of event targets, as far as one node sends their events. Pure.
#pragma once

#include <string>
#include <vector>

#include "features/events/core/events.h"
#include "report/metric_text.h"
#include "report/problems.h"

namespace covey {

struct EventFigures {
  struct Target {
    rows::TargetReport report;
    bool queue = false;
  };
  std::vector<Target> targets;
  uint64_t backlog_bytes = 0, backlog_limit_bytes = 0;
  std::vector<rows::TargetReport> removed =
      {};  // targets that are gone, while events wait for them
};
// Of this node. It has each target of the cluster, so that no metric comes and goes.
EventFigures event_figures(Events& events, uint64_t backlog_limit_bytes);

// All are warnings: S3 works, and a receiver that is down must not stop an upgrade. A target's
// problems have no node and no count, so that those of all nodes merge into one.
std::vector<Problem> event_problems(const std::string& node, const EventFigures& figures,
                                    WallTime now);
void tell_events(MetricText& out, const EventFigures& figures, WallTime now);

}  // namespace covey
