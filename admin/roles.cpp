#include "admin/roles.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/human.h"
#include "gossip/ring/arbiters.h"
#include "proto/protocol.h"

namespace covey {
namespace {

constexpr double kArbiterLastsMaxHours = 24 * 365;

const NodeView* answering_view(const std::vector<NodeView>& nodes, const NodeId& id) {
  const auto found = std::ranges::find(nodes, id, &NodeView::id);
  return found == nodes.end() || !found->answers() ? nullptr : &*found;
}

Problem one_copy(const Layout& layout, const std::vector<NodeView>& nodes, size_t partitions) {
  Problem problem;
  problem.kind = "one-copy";
  problem.what =
      fmt::format("a data node is down, so existing objects have only one copy in {} of {}",
                  partitions, human_count(layout.partitions(), "partition"));
  problem.over = "every partition has two data nodes online again";
  for (const api::Arbiter& arbiter : arbiters_of(layout, nodes))
    problem.means += fmt::format(
        "{}arbiter {} stores the second copy of new objects and has {} of free space",
        problem.means.empty() ? "" : "; ", arbiter.name, human_size(arbiter.room_bytes));
  return problem;
}

Problem shared_zone(const Member& arbiter) {
  Problem problem;
  problem.kind = "arbiter-zone", problem.node = arbiter.name;
  problem.what =
      fmt::format("arbiter {} shares zone {} with a data node", arbiter.name, arbiter.zone);
  problem.over = fmt::format("arbiter {} now has its own zone", arbiter.name);
  problem.means = "if that zone fails, the remaining data node cannot form a quorum";
  problem.next = {
      fmt::format("move {} to a third site, set `zone` in its covey.toml, and restart it: "
                  "systemctl restart covey",
                  arbiter.name)};
  return problem;
}

Problem keeps_everything(const Member& arbiter) {
  Problem problem;
  problem.kind = "few-data-nodes", problem.severity = Severity::kNote, problem.node = arbiter.name;
  problem.what = fmt::format("arbiter {} stores all objects until the cluster has two data nodes",
                             arbiter.name);
  problem.next = {"add a data node: covey invite"};
  return problem;
}

Problem role_waits(const LayoutState& layout, const NodeView& node) {
  Problem problem;
  problem.kind = "role-waits", problem.severity = Severity::kNote, problem.node = node.name;
  problem.what =
      fmt::format("node {} is configured with role = \"{}\", but is still {}", node.name,
                  role_name(node.wanted_role), node.arbiter ? "an arbiter" : "a data node");
  if (layout.level < kRolesLevel)
    problem.next = {"upgrade all nodes; roles take effect 10 minutes after the last upgrade"};
  else if (node.wanted_role == NodeRole::kGateway)
    problem.next = {fmt::format(
        "run `covey node remove {0}`, then add the node again: covey node add {0}", node.name)};
  else
    problem.next = {"preview the data movement: covey layout plan",
                    "apply the change: covey layout apply"};
  return problem;
}

}  // namespace

std::vector<api::Arbiter> arbiters_of(const Layout& layout, const std::vector<NodeView>& nodes) {
  uint64_t written = 0;
  for (const NodeView& node : nodes) written += node.written_bytes_per_hour;
  std::vector<api::Arbiter> arbiters;
  for (const Member& member : layout.members) {
    uint32_t partitions = 0;
    for (PartitionId p = 0; member.arbiter && p < layout.partitions(); ++p)
      partitions += layout.arbiter(p) == &member ? 1 : 0;
    const NodeView* node = answering_view(nodes, member.id);
    if (partitions == 0 || node == nullptr) continue;
    api::Arbiter& one = arbiters.emplace_back(
        api::Arbiter{.name = member.name,
                     .block_bytes = node->block_bytes,
                     .room_bytes = node->room_bytes.value_or(0),
                     .written_bytes_per_hour = written / layout.partitions() * partitions});
    if (one.written_bytes_per_hour == 0) continue;
    const double hours =
        static_cast<double>(one.room_bytes) / static_cast<double>(one.written_bytes_per_hour);
    one.lasts_s = static_cast<uint64_t>(std::min(hours, kArbiterLastsMaxHours) * 3600);
  }
  return arbiters;
}

size_t partitions_with_one_copy(const Layout& layout, const std::vector<NodeView>& nodes,
                                const NodeId* gone) {
  size_t partitions = 0;
  for (PartitionId p = 0; p < layout.partitions(); ++p) {
    const Member* arbiter = layout.arbiter(p);
    if (arbiter == nullptr) continue;
    const auto has_copy = [&](const NodeId& id) {
      return id != arbiter->id && (gone == nullptr || id != *gone) &&
             answering_view(nodes, id) != nullptr;
    };
    partitions += std::ranges::count_if(layout.replicas(p), has_copy) == 1 ? 1 : 0;
  }
  return partitions;
}

std::vector<Problem> role_problems(const LayoutState& layout, const std::vector<NodeView>& nodes) {
  std::vector<Problem> problems;
  const Layout& now = layout.current;
  if (const size_t partitions = partitions_with_one_copy(now, nodes, nullptr); partitions > 0)
    problems.push_back(one_copy(now, nodes, partitions));
  if (layout.joint()) return problems;
  for (const Member& member : now.members) {
    if (member.arbiter && data_members(now.members).size() < kCopiesBesideArbiter)
      problems.push_back(keeps_everything(member));
    if (member.arbiter && shares_zone_with_data(now, member))
      problems.push_back(shared_zone(member));
    const NodeView* node = answering_view(nodes, member.id);
    const NodeRole role = member.arbiter ? NodeRole::kArbiter : NodeRole::kData;
    if (node != nullptr && node->wanted_role != role) problems.push_back(role_waits(layout, *node));
  }
  return problems;
}

Problem seen_from_afar(Problem of_gateway) {
  if (of_gateway.severity == Severity::kBroken) of_gateway.severity = Severity::kWarning;
  of_gateway.refuses_reads = of_gateway.refuses_writes = false;
  return of_gateway;
}

}  // namespace covey
