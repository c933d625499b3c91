// The problems and the metrics of links, as far as one node sends over them.
#pragma once

#include <string>
#include <vector>

#include "features/replication/core/links.h"
#include "report/metric_text.h"
#include "report/problems.h"

namespace covey {

// By this node's time zone.
bool outside_hours(const rows::LinkRow& link, WallTime now);

struct LinkFigures {
  struct Link {
    rows::LinkReport report;  // summed over its buckets
    bool resting = false;     // paused, or outside its hours
    bool has_hours = false;
    bool removed = false;  // a bucket still has a rule for it
  };
  std::vector<Link> links;
  WallTime now;
};
// It has each of `links`, so that no metric comes and goes.
LinkFigures link_figures(const std::vector<LinkRef>& links,
                         const std::vector<rows::LinkReport>& reports, WallTime now);
inline LinkFigures link_figures(Links& links, WallTime now) {
  return link_figures(links.table().list(), links.own_reports(), now);
}

// All are warnings: S3 works, and another site that is down must not stop an upgrade. They have no
// node and no count, so that those of all nodes merge into one.
std::vector<Problem> link_problems(const std::string& node, const LinkFigures& figures);
void tell_links(MetricText& out, const LinkFigures& figures);

}  // namespace covey
