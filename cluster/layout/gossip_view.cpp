#include "cluster/layout/gossip_view.h"

#include <algorithm>

namespace covey {
namespace {

constexpr Duration kUnknownRoundTrip = std::chrono::milliseconds(100);

}  // namespace

GossipView::GossipView(NodeId self, const Clock& clock, const Membership& membership,
                       LastKnown last_known, std::vector<std::string> seeds)
    : self_(self),
      clock_(clock),
      membership_(membership),
      last_known_(std::move(last_known)),
      seeds_(std::move(seeds)) {}

void GossipView::refresh() const {
  Gossip::Members fresh = membership_.members();
  if (fresh == nodes_) return;
  nodes_ = std::move(fresh);
  index_.clear();
  for (size_t i = 0; i < nodes_->size(); ++i) index_.emplace((*nodes_)[i].id, i);
}

Gossip::Members GossipView::nodes() const {
  refresh();
  return nodes_;
}

std::shared_ptr<const MemberView> GossipView::find(const NodeId& node) const {
  refresh();
  auto at = index_.find(node);
  if (at == index_.end()) return nullptr;
  return {nodes_, &(*nodes_)[at->second]};
}

bool GossipView::alive(const NodeId& node) const {
  if (node == self_) return true;
  const auto known = find(node);
  return known && known->state <= MemberState::kSuspect;
}

// Gossip measures one node after the other: for seconds after a start not all of them. Such a one
// is taken to be as far as the farthest of those that were, so that what is sought is not sought at
// the others alone.
Duration GossipView::round_trip(const NodeId& node) const {
  if (node == self_) return Duration(0);
  const auto known = find(node);
  if (known && known->rtt > Duration::zero()) return known->rtt;
  Duration farthest{0};
  for (const MemberView& other : *nodes_) farthest = std::max(farthest, other.rtt);
  return farthest > Duration::zero() ? farthest : kUnknownRoundTrip;
}

bool GossipView::silent(const NodeId& node) const {
  if (node == self_) return false;
  const auto known = find(node);
  if (known) return known->state >= MemberState::kDead;
  return clock_.now() - started_ >= kUnknownIsSilent;
}

bool GossipView::may_inherit(const MemberView& heir, const NodeId& member) const {
  if (!silent(member)) return false;
  auto is_listed = [&](const std::string& host) {
    return host.substr(0, host.find('.')) == heir.meta.name &&
           std::ranges::count(seeds_, Address{host, heir.meta.gossip.port}.str()) > 0;
  };
  if (std::ranges::any_of(heir.meta.hosts, is_listed)) return true;
  const auto known = find(member);
  std::optional<Address> address;
  if (known)
    address = known->meta.gossip;
  else if (last_known_)
    address = last_known_(member);
  if (!address || *address == heir.meta.gossip) return true;
  return clock_.now() - (known ? known->last_seen : started_) >= kHeirWaits;
}

}  // namespace covey
