#include "admin/metrics.h"

#include <algorithm>

#include "report/version.h"

namespace covey {

void tell_release(MetricText& out) {
  out.family("covey_build_info", "Release that this node is running.");
  out.line({{"version", kCoveyVersion}}, 1);
}

void tell_members(MetricText& out, const Topology& topology) {
  auto layout = topology.layout();
  if (!layout) return;
  const std::vector<Member>& members = layout->current.members;
  const auto alive = std::count_if(members.begin(), members.end(),
                                   [&](const Member& member) { return topology.alive(member.id); });
  out.add("covey_layout_version", "Layout version, which increases with every layout change.",
          layout->current.version);
  out.add("covey_members", "Number of members in the layout.", members.size());
  out.add("covey_members_alive", "Number of members that respond to gossip.", alive);
}

void tell_levels(MetricText& out, const Levels& levels) {
  out.family("covey_level", "Current usage of memory pools and queues that grow with the load.");
  for (const Level& one : levels) out.line({{"of", one.name}}, one.used);
  out.family("covey_level_limit",
             "Maximum size of each memory pool or queue reported by covey_level.");
  for (const Level& one : levels) out.line({{"of", one.name}}, one.limit);
}

}  // namespace covey
