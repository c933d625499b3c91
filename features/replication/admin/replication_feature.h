// What replication adds to the admin API.
#pragma once

#include "features/replication/admin/link_health.h"
#include "features/replication/admin/links_api.h"

namespace covey {

inline void add_replication_admin(AdminRegistry& admin, const AdminCore& core, Links& links,
                                  Events& events, std::function<bool()> is_importing) {
  admin.make<LinksApi>(LinksApi::Sources{core, links, events, std::move(is_importing)});
  auto figures = [core, &links] { return link_figures(links, core.clock.wall_now()); };
  admin.problems.emplace_back([=] { return link_problems(core.config.name, figures()); });
  admin.metrics.emplace_back([=](MetricText& out) { tell_links(out, figures()); });
}

}  // namespace covey
