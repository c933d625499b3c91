#include "cluster/layout/other_clusters.h"

#include <fmt/format.h>

#include "base/core/log.h"

namespace covey {
namespace {

// How a box that was given up is used again.
std::string way_back(const std::string& name) {
  return fmt::format(
      "to use {} again: stop covey there, run `covey meta rebuild --node --replace`, start it",
      name);
}

}  // namespace

void OtherClusters::found_two(const MemberView& node, const ClusterId& other) {
  if (!known_.insert(node.id).second) return;
  log_error(
      "the seeds show two clusters, {} and {}: this node joins neither; keep the seeds of one",
      other.hex(), node.meta.cluster.hex());
}

void OtherClusters::refuse(const MemberView& node) {
  if (known_.size() >= kGossipMembersMax || !known_.insert(node.id).second) return;
  log_error(
      "node {} ({}) belongs to cluster {}, this one to {}: two clusters never merge; to move that "
      "node here, empty its meta_dir and data_dirs and start it with seeds",
      node.meta.name, node.meta.gossip.str(), node.meta.cluster.hex(),
      layouts_.state()->cluster.hex());
}

Task<void> OtherClusters::meet(MemberView node) {
  auto mine = layouts_.state();
  if (known_.contains(node.id) || known_.size() >= kGossipMembersMax) co_return;
  if (has_node(mine->lost, node.id)) {
    known_.insert(node.id);
    log_warn("node {} is back; this cluster was recovered without it, so it is ignored; {}",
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
  } else if (theirs.cluster != layouts_.state()->cluster) {
    refuse(node);
  }
}

void OtherClusters::left_behind(const LayoutState& theirs, const MemberView& node) {
  if (!standing_.retired().empty()) return;
  std::string why = fmt::format(
      "the cluster was recovered without this node, which was taken to be lost, and goes on as {} "
      "(node {}): nothing is served here, and what is stored here stays as it is; {}",
      theirs.cluster.hex(), node.meta.name, way_back("this box"));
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
