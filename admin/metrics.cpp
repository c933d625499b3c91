#include "admin/metrics.h"

#include <algorithm>

#include "report/version.h"

namespace covey {

void tell_release(MetricText& out) {
  out.family("covey_build_info", "The release that runs.");
  out.line({{"version", kCoveyVersion}}, 1);
}

void tell_members(MetricText& out, const Topology& topology) {
  auto layout = topology.layout();
  if (!layout) return;
  const std::vector<Member>& members = layout->current.members;
  const auto alive = std::count_if(members.begin(), members.end(),
                                   [&](const Member& member) { return topology.alive(member.id); });
  out.add("covey_layout_version", "The version of the layout: rises with each change of it.",
          layout->current.version);
  out.add("covey_members", "Nodes that hold data.", members.size());
  out.add("covey_members_alive", "Members that answer gossip.", alive);
}

void tell_levels(MetricText& out, const Levels& levels) {
  out.family("covey_level", "Memory and queues whose size grows with the load: what is in use.");
  for (const Level& one : levels) out.line({{"of", one.name}}, one.used);
  out.family("covey_level_limit", "The limit of each covey_level.");
  for (const Level& one : levels) out.line({{"of", one.name}}, one.limit);
}

}  // namespace covey
