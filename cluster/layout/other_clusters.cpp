#include "cluster/layout/other_clusters.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/core/advice.h"
#include "base/core/log.h"

namespace covey {
namespace {

// How a box that was given up is used again.
std::string way_back(const std::string& name) {
  return fmt::format(
      "to reuse {}, stop covey on it, run `covey meta rebuild --node --replace`, and start covey "
      "again",
      name);
}

}  // namespace

void OtherClusters::found_two(const MemberView& node, const ClusterId& other) {
  if (!known_.insert(node.id).second) return;
  log_error(
      "cannot join: the seeds belong to two different clusters, {} and {}; list only the seeds of "
      "one cluster",
      other.hex(), node.meta.cluster.hex());
}

void OtherClusters::refuse(const MemberView& node) {
  if (known_.size() >= kGossipMembersMax || !known_.insert(node.id).second) return;
  log_error(
      "node {} ({}) belongs to cluster {}, but this node belongs to cluster {}. Clusters cannot be "
      "merged, and each may contain data that is missing from the other. Compare the output of "
      "`covey bucket list` on both, and see docs/operate/replace-node.md",
      node.meta.name, node.meta.gossip.str(), node.meta.cluster.hex(),
      layouts_.state()->cluster.hex());
}

Task<void> OtherClusters::meet(MemberView node) {
  auto mine = layouts_.state();
  if (known_.contains(node.id) || known_.size() >= kGossipMembersMax) co_return;
  if (has_node(mine->lost, node.id)) {
    known_.insert(node.id);
    log_warn(
        "node {} is back online, but is ignored because the cluster was recovered without it; {}",
        node.meta.name, way_back(node.meta.name));
    co_return;
  }
  if (clock_.now() < next_meeting_) co_return;
  next_meeting_ = clock_.after(kMeetEvery);
  auto answer = co_await calls_.fetch(node.id);
  if (!answer || !*answer || scope_.stop_requested()) co_return;
  LayoutState theirs = std::move(**answer);
  if (theirs.recovers(*mine, gossip_.self())) {
    Status adopted = co_await layouts_.adopt(std::move(theirs));
    if (!adopted) log_error("cannot adopt the layout: {}", to_string(adopted.error()));
  } else if (has_node(theirs.lost, gossip_.self())) {
    left_behind(theirs, node);
  } else if (theirs.cluster != layouts_.state()->cluster &&
             !layouts_.state()->recovers(theirs, node.id)) {
    refuse(node);
    retire_if_split_from(theirs, node);
  }
}

// A node that lost its folders, and knew of no peers, has created a cluster beside its own. It must
// not answer 404 for that cluster's objects.
void OtherClusters::retire_if_split_from(const LayoutState& theirs, const MemberView& node) {
  const auto self = gossip_.find(gossip_.self());
  const std::vector<Member>& members = theirs.current.members;
  if (!standing_.retired().empty() || !self || !layouts_.state()->has_only(self->id) ||
      members.size() < 2 || std::ranges::count(members, self->meta.name, &Member::name) == 0)
    return;
  std::string why = fmt::format(
      "this node has formed a separate single-node cluster, but the cluster that {} belongs to has "
      "the same secret and a member named {}. If clients have written to this node, save those "
      "objects first (see docs/operate/replace-node.md). {}",
      node.meta.name, self->meta.name, kRefillAdvice);
  log_error("{}", why);
  standing_.retire(std::move(why));
}

void OtherClusters::left_behind(const LayoutState& theirs, const MemberView& node) {
  if (!standing_.retired().empty()) return;
  std::string why = fmt::format(
      "this node was declared lost, and the cluster was recovered without it (new cluster ID {}, "
      "reported by node {}). This node serves no requests and leaves its stored data unchanged; {}",
      theirs.cluster.hex(), node.meta.name, way_back("this node"));
  log_error("{}", why);
  standing_.retire(std::move(why));
}

std::vector<OtherClusters::Returned> OtherClusters::returned() const {
  std::vector<Returned> nodes;
  auto state = layouts_.state();
  if (!state || state->lost.empty()) return nodes;
  const Gossip::Members seen = gossip_.nodes();
  for (const MemberView& node : *seen)
    if (node.state <= MemberState::kSuspect && has_node(state->lost, node.id))
      nodes.push_back({node.meta.name, way_back(node.meta.name)});
  return nodes;
}

}  // namespace covey
