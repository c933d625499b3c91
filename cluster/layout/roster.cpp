#include "cluster/layout/roster.h"

#include <algorithm>
#include <set>

namespace covey {

std::vector<MemberStatus> Roster::members() const {
  std::vector<MemberStatus> list;
  auto state = layouts_.state();
  if (!state) return list;
  auto add = [&](const Member& member) {
    MemberStatus status{member, {}};
    if (const auto known = gossip_.find(member.id)) status.gossip = *known;
    list.push_back(std::move(status));
  };
  for (const Member& member : state->current.members) add(member);
  if (state->next)
    for (const Member& member : state->next->members)
      if (!state->current.find(member.id)) add(member);
  return list;
}

std::vector<NodeId> Roster::live_members() const {
  std::vector<NodeId> live;
  auto state = layouts_.state();
  if (!state) return live;
  for (const Member& member : state->current.members)
    if (gossip_.alive(member.id)) live.push_back(member.id);
  return live;
}

bool Roster::leads() const {
  std::vector<NodeId> live = live_members();
  return !live.empty() && live.front() == gossip_.self();
}

std::vector<MemberView> Roster::new_nodes() const {
  std::vector<MemberView> fresh;
  auto state = layouts_.state();
  if (!state) return fresh;
  const Gossip::Members nodes = gossip_.nodes();
  for (const MemberView& node : *nodes) {
    if (node.state != MemberState::kAlive || node.meta.cluster != state->cluster) continue;
    if (state->member(node.id) == nullptr) fresh.push_back(node);
  }
  return fresh;
}

std::vector<NodeId> Roster::everybody() const {
  std::set<NodeId> nodes;
  auto state = layouts_.state();
  for (const Member& member : state->current.members) nodes.insert(member.id);
  if (state->next)
    for (const Member& member : state->next->members) nodes.insert(member.id);
  for (const MemberView& node : new_nodes()) nodes.insert(node.id);
  // Who left the layout is to hear so, too.
  std::erase_if(
      nodes, [this](const NodeId& node) { return node == gossip_.self() || !gossip_.alive(node); });
  return {nodes.begin(), nodes.end()};
}

Result<NamedNode> Roster::find(const std::string& name, Meant meant) const {
  std::vector<NamedNode> in, out;
  for (const MemberStatus& one : members())
    in.push_back({one.member.id, one.member.name, one.gossip ? one.gossip->meta.rpc.host : ""});
  const auto state = layouts_.state();
  for (size_t i = 0; state && i < state->gateways.size(); ++i) {
    const auto known = gossip_.find(state->gateways[i].id);
    in.push_back(
        {state->gateways[i].id, state->gateways[i].name, known ? known->meta.rpc.host : ""});
  }
  // An evicted node can be removed permanently, even while it is offline.
  for (size_t i = 0; state && meant == Meant::kMember && i < state->evicted.size(); ++i)
    if (state->member(state->evicted[i].id) == nullptr)
      in.push_back({state->evicted[i].id, state->evicted[i].name, ""});
  for (const MemberView& node : new_nodes())
    if (std::ranges::count(in, node.id, &NamedNode::id) == 0)
      out.push_back({node.id, node.meta.name, node.meta.rpc.host});
  std::vector<NamedNode> all = in;
  all.insert(all.end(), out.begin(), out.end());
  Result<NamedNode> found = find_node(all, name);
  if (!found.is(ErrorCode::kInvalid) || meant == Meant::kAny) return found;
  Result<NamedNode> likely = find_node(meant == Meant::kMember ? in : out, name);
  return likely ? likely : found;
}

}  // namespace covey
