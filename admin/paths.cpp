#include "admin/paths.h"

#include <fmt/format.h>

#include <algorithm>

namespace covey {
namespace {

// nullptr: the path is direct, or `from` is of a release that knows no others.
const api::Path* detour_of(const NodeView& from, const NodeId& to) {
  if (!from.detours) return nullptr;
  const auto found = std::ranges::find(*from.detours, to.hex(), &api::Path::to);
  return found == from.detours->end() ? nullptr : &*found;
}

// The node dials the relay, and the relay's tunnels are not known to fail.
bool can_use_relay(const NodeView& node, const NodeView& relay) {
  const api::Path* back = detour_of(relay, node.id);
  return relay.answers() && relay.detours && !detour_of(node, relay.id) &&
         (!back || back->way == kWayReverse);
}

bool has_path(const std::vector<NodeView>& nodes, const NodeView& from, const NodeView& to,
              const NodeId* gone) {
  // An earlier release has no tunnels, and does not say whom it reaches.
  const auto needs_tunnel = [&to](const NodeView& other) {
    const api::Path* path = detour_of(other, to.id);
    return path && path->way != kWayNone;
  };
  if (!from.detours) return std::ranges::none_of(nodes, needs_tunnel);
  const api::Path* detour = detour_of(from, to.id);
  if (detour && detour->way == kWayNone) return false;
  if (!detour || !gone || detour->relay != gone->hex()) return true;
  return std::ranges::any_of(nodes, [&](const NodeView& relay) {
    return relay.id != *gone && relay.id != from.id && relay.id != to.id &&
           can_use_relay(from, relay) && can_use_relay(to, relay);
  });
}

// What gives two boxes a path that needs no third one.
std::vector<std::string> path_cures(const std::string& boxes) {
  return {
      fmt::format("allow inbound TCP and UDP port 3901 and TCP port 3902 on {}; behind a router, "
                  "forward these ports and set `advertise` to the router's name or address",
                  boxes),
      "or connect the machines with IPv6 or a VPN, or add a node that all nodes can reach; see "
      "docs/operate/multi-site.md"};
}

Problem no_path(const NodeView& from, const NodeView& to, const api::Path& path) {
  Problem problem;
  problem.kind = "no-path", problem.node = to.name;
  problem.severity = from.member && to.member ? Severity::kBroken : Severity::kWarning;
  problem.what = fmt::format("node {} is running, but {} cannot connect to it{}", to.name,
                             from.name, path.failure.empty() ? "" : " (" + path.failure + ")");
  problem.over = fmt::format("node {} can connect to {} again", from.name, to.name);
  problem.means =
      "one of the two nodes, or a third node that both can reach, must accept incoming connections";
  problem.next = path_cures(from.name + " or " + to.name);
  return problem;
}

Problem only_relay(const NodeView& relay, const std::string& who) {
  Problem problem;
  problem.kind = "only-relay", problem.node = relay.name;
  problem.what = fmt::format("{} can reach each other only through node {}", who, relay.name);
  problem.over = "the online nodes no longer depend on relay " + relay.name;
  problem.means = fmt::format(
      "if {} fails, these nodes are disconnected from each other; a node without a majority then "
      "returns 503, but no data is lost",
      relay.name);
  problem.next = path_cures("one of these nodes");
  return problem;
}

Problem relay_down(const NodeView& relay, const NodeView& node) {
  Problem problem;
  problem.kind = "relay-down", problem.severity = Severity::kBroken, problem.node = node.name;
  problem.what = fmt::format("node {} is unreachable because its relay {} is not responding",
                             node.name, relay.name);
  problem.over = "node " + node.name + " is reachable again";
  problem.next = path_cures(node.name + " or this node");
  problem.next.front().insert(0, "or ");
  problem.next.insert(
      problem.next.begin(),
      {"bring " + relay.name + " back online",
       fmt::format("if {} has a new address or was replaced, add the new address to `seeds` on the "
                   "other nodes; see \"Replace the relay\" in docs/operate/multi-site.md",
                   relay.name)});
  return problem;
}

}  // namespace

std::set<NodeId> out_of_reach(const std::vector<NodeView>& nodes, const NodeView& node,
                              const NodeId* gone) {
  std::set<NodeId> lost;
  for (const NodeView& other : nodes)
    if (other.id != node.id && other.answers() && !has_path(nodes, node, other, gone))
      lost.insert(other.id);
  return lost;
}

std::string who_needs_relay(const std::vector<NodeView>& nodes, const NodeId& relay) {
  std::set<std::string> names;
  for (const NodeView& from : nodes)
    for (const NodeView& to : nodes) {
      const api::Path* detour = detour_of(from, to.id);
      if (detour && detour->way == kWayRelayed && from.member && to.member && to.answers() &&
          !has_path(nodes, from, to, &relay))
        names.insert(from.name), names.insert(to.name);
    }
  if (names.empty()) return {};
  const std::string last = names.extract(std::prev(names.end())).value();
  return fmt::format("{} and {}", fmt::join(names, ", "), last);
}

const NodeView* lost_relay_of(const std::vector<NodeView>& nodes, const NodeId& node) {
  for (const NodeView& from : nodes) {
    const api::Path* detour = detour_of(from, node);
    for (const NodeView& relay : nodes)
      if (detour && !relay.answers() && detour->relay == relay.id.hex()) return &relay;
  }
  return nullptr;
}

bool is_heard_without_path(const std::vector<NodeView>& nodes, const NodeId& node) {
  return std::ranges::any_of(nodes, [&node](const NodeView& from) {
    const api::Path* detour = detour_of(from, node);
    return detour && detour->heard;
  });
}

std::vector<Problem> path_problems(const std::vector<NodeView>& nodes) {
  std::vector<Problem> problems;
  for (const NodeView& node : nodes) {
    for (const NodeView& from : nodes) {
      const api::Path* detour = detour_of(from, node.id);
      if (detour && detour->way == kWayNone && (detour->heard || (detour->lasts && node.answers())))
        problems.push_back(no_path(from, node, *detour));
    }
    const NodeView* relay =
        node.member && !node.answers() ? lost_relay_of(nodes, node.id) : nullptr;
    if (relay) problems.push_back(relay_down(*relay, node));
    const std::string who = node.answers() ? who_needs_relay(nodes, node.id) : "";
    if (!who.empty()) problems.push_back(only_relay(node, who));
  }
  return problems;
}

}  // namespace covey
