#include "cluster/layout/gossip_topology.h"

#include <algorithm>

namespace covey {

bool GossipTopology::same_zone(const NodeId& node) const {
  if (node == self()) return true;
  const auto known = gossip_.find(node);
  return known && known->meta.zone == zone_;
}

bool GossipTopology::is_distant(const NodeId& node) const {
  const auto known = gossip_.find(node);
  return known && known->distant;
}

uint64_t GossipTopology::free_bytes(const NodeId& node) const {
  const auto known = gossip_.find(node);
  return known ? known->meta.free_bytes : 0;
}

// A node that has just started announces nothing yet. The other one still knows.
Duration GossipTopology::distance(const NodeId& a, const NodeId& b) const {
  auto announced_ms = [this](const NodeId& by, const NodeId& of) -> uint16_t {
    const auto known = gossip_.find(by);
    if (!known) return 0;
    const auto found = known->meta.distances.find(id_prefix(of));
    return found == known->meta.distances.end() ? 0 : found->second;
  };
  return std::chrono::milliseconds(a == b ? 0 : std::max(announced_ms(a, b), announced_ms(b, a)));
}

bool GossipTopology::has_distances_of(const NodeId& node) const {
  const auto known = gossip_.find(node);
  return known && !known->meta.distances.empty();
}

bool GossipTopology::has_distances() const {
  return std::ranges::any_of(*gossip_.nodes(),
                             [](const MemberView& node) { return !node.meta.distances.empty(); });
}

}  // namespace covey
