#include "features/events/admin/events_feature.h"

#include "features/events/admin/event_health.h"
#include "features/events/admin/events_api.h"

namespace covey {

void add_events_admin(AdminRegistry& admin, const AdminCore& core, Events& events) {
  admin.make<TargetsApi>(core, events);
  admin.make<EventsApi>(core, events);
  auto figures = [core, &events] { return event_figures(events, core.config.event_backlog_bytes); };
  admin.problems.emplace_back(
      [=] { return event_problems(core.config.name, figures(), core.clock.wall_now()); });
  admin.metrics.emplace_back(
      [=](MetricText& out) { tell_events(out, figures(), core.clock.wall_now()); });
}

}  // namespace covey
