#include "admin/zones.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string>

#include "admin/verdict.h"

namespace covey {
namespace {

std::set<std::string> zone_names(const Layout& layout) {
  std::set<std::string> zones;
  for (const Member& member : layout.members) zones.insert(member.zone);
  return zones;
}

bool zone_may_fail(const LayoutState& layout, const std::vector<NodeView>& nodes,
                   const std::string& zone, const std::vector<BucketRef>* buckets) {
  std::vector<NodeId> gone;
  for (const NodeView& node : nodes)
    if (node.zone == zone) gone.push_back(node.id);
  return !judge_departures(layout, nodes, gone, buckets).breaks_something();
}

}  // namespace

std::vector<api::ZoneVerdict> judge_zones(const LayoutState& layout,
                                          const std::vector<NodeView>& nodes,
                                          const std::vector<BucketRef>* buckets) {
  const std::set<std::string> zones = zone_names(layout.current);
  std::vector<api::ZoneVerdict> verdicts;
  for (const std::string& zone : zones)
    if (zones.size() > 1) verdicts.push_back({zone, zone_may_fail(layout, nodes, zone, buckets)});
  return verdicts;
}

std::optional<Problem> zone_problem(const LayoutState& layout) {
  const std::vector<Member>& members = layout.current.members;
  const std::set<std::string> zones = zone_names(layout.current);
  // With two members, `few-nodes` reports the same.
  if (zones.size() < 2 || members.size() < 3 || layout.joint()) return std::nullopt;
  std::vector<std::string> needed;
  for (const std::string& zone : zones) {
    ServingNodes others;
    for (const Member& member : members)
      if (member.zone != zone) others[member.id] = {};
    if (!outage_of(layout, others).no_quorum.empty()) needed.push_back(zone);
  }
  if (needed.empty()) return std::nullopt;
  const bool needs_all = needed.size() == zones.size();
  Problem problem;
  problem.kind = "zone-needed";
  problem.severity = needs_all ? Severity::kWarning : Severity::kNote;
  problem.what = fmt::format("losing zone {} would leave the other nodes without a quorum",
                             fmt::join(needed, " or zone "));
  problem.over =
      "the layout has changed; `covey status` shows which zone failures the cluster can survive";
  problem.means =
      needs_all
          ? "if the network link between the zones fails, requests fail with 503 on both sides"
          : "if that zone fails or is disconnected, requests to the other nodes fail with 503";
  // For an arbiter in the wrong zone, `arbiter-zone` has the advice.
  if (zones.size() == 2 && std::ranges::none_of(members, &Member::arbiter))
    problem.next = {"add a small machine at a third site: covey join TOKEN --arbiter --zone SITE"};
  return problem;
}

}  // namespace covey
