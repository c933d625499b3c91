#include "admin/cluster_view.h"

#include <algorithm>

#include "admin/own_numbers.h"
#include "base/async/scope.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr Duration kCollectTimeout = std::chrono::milliseconds(1500);

bool is_well(const NodeView& node) {
  const auto is_broken = [](const Problem& one) { return one.severity == Severity::kBroken; };
  if (node.detours && std::ranges::any_of(*node.detours, &api::Path::lasts)) return false;
  return node.partitions_behind + node.to_repair + node.copies_owed + node.leaving == 0 &&
         node.gaps.unchecked.empty() && node.gaps.lacking.empty() &&
         std::ranges::none_of(node.problems, is_broken);
}

NodeView& add_view(std::vector<NodeView>& nodes, const NodeId& id, const std::string& name,
                   const char* role) {
  auto it = std::ranges::find(nodes, id, &NodeView::id);
  if (it == nodes.end()) {  // gossip has not heard of it since this node started
    NodeView missing;
    missing.id = id;
    missing.state = "dead";
    nodes.push_back(std::move(missing));
    it = std::prev(nodes.end());
  }
  it->name = name, it->role = role;
  return *it;
}

NodeView& add_member(std::vector<NodeView>& nodes, const Member& member, const char* role) {
  NodeView& node = add_view(nodes, member.id, member.name, role);
  node.zone = member.zone, node.capacity_bytes = member.capacity_bytes;
  node.arbiter = member.arbiter;
  return node;
}

// A report does not cover the partitions that the node received in a layout change that ended
// afterwards. Earlier releases report only a number of repairs.
void add_unreported_gaps(const LayoutState& layout, NodeView& node) {
  const bool has_unknown_gaps =
      (!node.tells_gaps && node.to_repair > 0) || !node.sample_error.empty();
  const bool is_outdated = node.layout_epoch && *node.layout_epoch < layout.epoch;
  if (!has_unknown_gaps && !is_outdated) return;
  for (PartitionId p = 0; p < layout.current.partitions(); ++p) {
    const std::optional<uint32_t> since = layout.current.tenure(p, node.id);
    if (since && (has_unknown_gaps || *node.layout_epoch <= *since)) node.gaps.unchecked.insert(p);
  }
}

}  // namespace

Task<void> ClusterView::ask(NodeView& node, const char* question, TimePoint deadline) {
  PeerMessage request;
  request.head = question;
  const TimePoint asked = clock_.now();
  const WallTime own = clock_.own_wall();
  auto answer = co_await peers_.call(node.id, PeerService::kAdmin, std::move(request), deadline);
  node.silent = !answer;
  told_.erase(node.id);
  if (!answer) co_return;
  Told told{.numbers = {}, .clock = {}, .at = asked, .connection = peers_.connection(node.id)};
  // Of another release, what can be read counts.
  (void)api::read_json(answer->head, told.numbers);
  if (told.numbers.clock_ms > 0) {
    const Duration half = (clock_.now() - asked) / 2;
    const std::chrono::milliseconds apart(told.numbers.clock_ms - own.ms);
    told.clock = ClockSample{node.id, apart - half, half};
  }
  take(told, node);
  // The wait for a sample makes the answer useless for comparing clocks later.
  if (topology_.is_distant(node.id) && is_well(node) && question != std::string_view(kSampleAsked))
    told_[node.id] = std::move(told);
}

void ClusterView::take(const Told& told, NodeView& node) const {
  take_numbers(told.numbers, node);
  node.clock = told.clock;
  for (Problem& problem : node.problems) problem.elsewhere = node.id != peers_.self();
}

bool ClusterView::recall(NodeView& node) const {
  const auto told = told_.find(node.id);
  if (told == told_.end() || node.state != "alive" ||
      told->second.connection != peers_.connection(node.id) ||
      clock_.now() - told->second.at >= kDistantAskedEvery)
    return false;
  const auto layout = topology_.layout();
  if (layout && told->second.numbers.layout_epoch.value_or(layout->epoch) != layout->epoch)
    return false;
  take(told->second, node);
  node.recalled = true;
  return true;
}

Task<std::vector<NodeView>> ClusterView::collect(bool routine) {
  std::vector<NodeView> nodes = gossip_();
  // All are asked together, or none of the distant ones: their clocks count only together.
  std::vector<NodeView> recalled = nodes;
  const bool recalls = routine && std::ranges::all_of(recalled, [this](NodeView& node) {
                         return !topology_.is_distant(node.id) || !node.reachable() || recall(node);
                       });
  if (recalls) nodes = std::move(recalled);
  Scope scope;
  TimePoint until = clock_.after(kCollectTimeout + 2 * distance_of(topology_).beyond_usual);
  for (NodeView& node : nodes)
    if (node.reachable() && !node.recalled) scope.spawn(ask(node, "numbers", until));
  co_await scope.join();
  auto layout = topology_.layout();
  if (!layout) co_return nodes;
  std::erase_if(nodes, [&](const NodeView& node) {  // taken out, and gone
    const bool is_unlisted = node.wanted_role == NodeRole::kGateway && !layout->gateway(node.id) &&
                             !layout->member(node.id);
    if (!node.disk.empty() && layout->member(node.id)) return false;  // keeps its path
    return !node.reachable() && (layout->has_departed(node.id) || is_unlisted);
  });
  for (NodeView& node : nodes)
    if (layout->has_departed(node.id)) node.role = "out";
  for (const GatewayNode& gateway : layout->gateways)
    add_view(nodes, gateway.id, gateway.name, "gateway");
  if (layout->next)
    for (const Member& member : layout->next->members) add_member(nodes, member, "joins");
  for (const Member& member : layout->current.members) {
    bool stays = !layout->next || layout->next->find(member.id);
    add_member(nodes, member, stays ? "member" : "leaves").member = true;
  }
  for (NodeView& node : nodes) add_unreported_gaps(*layout, node);
  co_return nodes;
}

Task<std::vector<NodeView>> ClusterView::collect_sampled(NodeId leaving) {
  std::vector<NodeView> nodes = co_await collect();  // so that no silent node is waited for long
  const auto is_leaving = [&](const NodeView& node) { return node.member && node.id == leaving; };
  if (std::ranges::none_of(nodes, is_leaving)) co_return nodes;
  Scope scope;
  const TimePoint until =
      clock_.after(kSampleWithin + kCollectTimeout + 2 * distance_of(topology_).beyond_usual);
  for (NodeView& node : nodes)
    if (node.member && node.answers() && !is_leaving(node))
      scope.spawn(ask(node, kSampleAsked, until));
  co_await scope.join();
  for (NodeView& node : nodes) add_unreported_gaps(*topology_.layout(), node);
  co_return nodes;
}

// Only members have a say.
void ClusterView::compare_clocks(const std::vector<NodeView>& nodes) {
  std::vector<ClockSample> others;
  size_t members = 1;
  for (const NodeView& node : nodes) {
    if (node.id == topology_.self() || !node.member) continue;
    ++members;
    if (node.clock && !node.silent) others.push_back(*node.clock);
  }
  clock_.compare(std::move(others), members);
}

}  // namespace covey
