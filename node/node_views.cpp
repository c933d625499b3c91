#include "node/node_views.h"

#include <algorithm>

namespace covey {

// The one that answers, if this node dials it.
static Address rpc_address(const MemberView& member, const PeerPath& path) {
  if (path.up && !path.route->is_tunnel()) return path.route->address;
  const MemberMeta& meta = member.meta;
  return {unspecified(meta.rpc.host) ? meta.gossip.host : meta.rpc.host, meta.rpc.port};
}

std::vector<NodeView> node_views(const Gossip::Members& gossip, const Cluster& cluster,
                                 const GrpcPeers& links, const OwnMeta& own_meta, TimePoint now) {
  std::vector<NodeView> views;
  const auto own = own_meta.places();
  const auto members = cluster.roster().members();
  // Members that were heard since the start know this node's address, unless that has changed.
  const bool is_known = !own_meta.has_moved() && std::ranges::all_of(members, [](const auto& one) {
    return static_cast<bool>(one.gossip);
  });
  for (const MemberView& member : *gossip) {
    NodeView view;
    view.id = member.id;
    view.name = member.meta.name, view.zone = member.meta.zone;
    view.version = member.meta.version, view.wanted_role = member.meta.role;
    bool self = member.id == cluster.self();
    view.self = self;
    Address address = rpc_address(member, links.path(member.id));
    if (self && unspecified(address.host)) address.host = own ? own->front().host : "127.0.0.1";
    view.address = unspecified(address.host) ? ":" + std::to_string(address.port) : address.str();
    view.state = self ? "alive" : state_name(member.state);
    view.since_seen = self ? Duration::zero() : now - member.last_seen;
    view.capacity_bytes = member.meta.capacity_bytes, view.free_bytes = member.meta.free_bytes;
    if (self && !is_known) view.seed = own ? own->front().str() : "ADDRESS-OF-THIS-BOX:3901";
    views.push_back(std::move(view));
  }
  for (const MemberStatus& one : members) {
    if (one.gossip) continue;  // else nobody has heard of it since this node started
    NodeView view;
    view.id = one.member.id, view.name = one.member.name, view.zone = one.member.zone;
    view.state = state_name(MemberState::kDead);
    views.push_back(std::move(view));
  }
  return views;
}

std::vector<Neighbour> neighbours(const Gossip::Members& gossip, const GrpcPeers& links) {
  std::vector<Neighbour> all;
  for (const MemberView& member : *gossip) {
    if (member.id == links.self() || member.state > MemberState::kSuspect) continue;
    const PeerPath path = links.path(member.id);
    Neighbour one{member.meta.name, member.meta.gossip, rpc_address(member, path)};
    if (path.up && path.route->kind == PeerRoute::Kind::kOther) one.gossip.host = one.rpc.host;
    if (path.up && path.route->is_tunnel()) one.tunnel = path.route->text();
    all.push_back(std::move(one));
  }
  return all;
}

OwnNumbers::Behind behind(Storage& storage, const Topology& topology, const Verifier& verifier) {
  OwnNumbers::Behind behind;
  behind.metadata_unchecked = verifier.progress().verified.ms == 0;
  behind.gaps = storage.blocks().repair().checks().gaps();
  Resync::Progress progress = storage.resync_progress();
  behind.partitions = progress.behind;
  behind.rows = progress.rows_left;
  behind.why = progress.why;
  auto layout = topology.layout();
  if (layout) behind.layout_epoch = layout->epoch;
  if (progress.partitions > 0 || !layout) return behind;
  for (PartitionId p = 0; p < layout->current.partitions(); ++p) {
    std::vector<NodeId> all = replica_sets(*layout, p).all();
    behind.partitions += static_cast<uint64_t>(std::count(all.begin(), all.end(), topology.self()));
  }
  return behind;
}

PartitionHealth partition_health(Storage& storage, const Topology& topology, TimePoint now) {
  PartitionHealth health;
  health.copies_owed = storage.blocks().service().usage().copies_owed;
  health.behind = storage.resync_progress().behind;
  auto layout = topology.layout();
  for (PartitionId p = 0; layout && p < layout->current.partitions(); ++p) {
    auto at = storage.compared(p);
    uint64_t age = at ? static_cast<uint64_t>((now - *at) / std::chrono::seconds(1)) : 0;
    health.verified_ago.push_back(at ? age + 1 : 0);
  }
  return health;
}

}  // namespace covey
