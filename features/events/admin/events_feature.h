#pragma once

#include "features/events/admin/event_health.h"
#include "features/events/admin/events_api.h"

namespace covey {

class EventsFeature final : public Feature {
 public:
  // `backlog_bytes` is the setting itself, since a reload changes it.
  EventsFeature(Events& events, const uint64_t& backlog_bytes)
      : events_(events), backlog_bytes_(backlog_bytes) {}

  std::vector<Route> routes() override {
    return {{"targets", "", route_to(targets_)}, {"events", "", route_to(api_)}};
  }
  void serve(const Core& core) override {
    targets_.emplace(TargetsApi::Sources{core, events_});
    api_.emplace(TargetsApi::Sources{core, events_});
  }
  std::vector<Problem> problems(const std::string& node, WallTime now) const override {
    return event_problems(node, event_figures(events_, backlog_bytes_), now);
  }
  void tell(MetricText& out, WallTime now) const override {
    tell_events(out, event_figures(events_, backlog_bytes_), now);
  }

 private:
  Events& events_;
  const uint64_t& backlog_bytes_;
  std::optional<TargetsApi> targets_;
  std::optional<EventsApi> api_;
};

}  // namespace covey
