// GossipTopology: the hints of a Topology, as gossip gives them. Loop thread only.
#pragma once

#include <string>

#include "cluster/layout/gossip_view.h"
#include "gossip/ring/topology.h"

namespace covey {

class GossipTopology : public Topology {
 public:
  // `zone` is this node's.
  GossipTopology(GossipView gossip, std::string zone)
      : gossip_(std::move(gossip)), zone_(std::move(zone)) {}

  NodeId self() const final { return gossip_.self(); }
  bool alive(const NodeId& node) const final { return gossip_.alive(node); }
  Duration round_trip(const NodeId& node) const final { return gossip_.round_trip(node); }
  bool same_zone(const NodeId& node) const final;
  bool is_distant(const NodeId& node) const final;
  Duration distance(const NodeId& a, const NodeId& b) const final;
  bool has_distances_of(const NodeId& node) const final;
  bool has_distances() const final;
  uint64_t free_bytes(const NodeId& node) const final;

 protected:
  GossipView gossip_;

 private:
  std::string zone_;
};

}  // namespace covey
