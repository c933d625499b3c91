#pragma once

#include "features/replication/admin/link_health.h"
#include "features/replication/admin/links_api.h"

namespace covey {

class ReplicationFeature final : public Feature {
 public:
  ReplicationFeature(Links& links, Events& events, std::function<bool()> is_importing)
      : links_(links), events_(events), is_importing_(std::move(is_importing)) {}

  std::vector<Route> routes() override { return {{"links", "", route_to(api_)}}; }
  void serve(const Core& core) override {
    api_.emplace(LinksApi::Sources{core, links_, events_, is_importing_});
  }
  std::vector<Problem> problems(const std::string& node, WallTime now) const override {
    return link_problems(node, link_figures(links_, now));
  }
  void tell(MetricText& out, WallTime now) const override {
    tell_links(out, link_figures(links_, now));
  }

 private:
  Links& links_;
  Events& events_;
  std::function<bool()> is_importing_;
  std::optional<LinksApi> api_;
};

}  // namespace covey
