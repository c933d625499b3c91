// What this node tells the admin API and `covey doctor` of all nodes, and of its own partitions.
#pragma once

#include <vector>

#include "admin/health.h"
#include "admin/layout_admin.h"
#include "admin/own_numbers.h"
#include "cluster/layout/cluster.h"
#include "cluster/members/own_meta.h"
#include "doctor/reach.h"
#include "gossip/swim/driver.h"
#include "node/storage.h"
#include "peer/grpc/grpc_peers.h"
#include "store/meta/verifier.h"

namespace covey {

// All that gossip knows, and members that nobody has heard of since this node started.
std::vector<NodeView> node_views(const Gossip::Members& gossip, const Cluster& cluster,
                                 const GrpcPeers& links, const OwnMeta& own_meta, TimePoint now);
// The others that are thought to live.
std::vector<Neighbour> neighbours(const Gossip::Members& gossip, const GrpcPeers& links);

// What this node may lack. Before the storage has started nothing is known to be up to date.
OwnNumbers::Behind behind(Storage& storage, const Topology& topology, const Verifier& verifier);
PartitionHealth partition_health(Storage& storage, const Topology& topology, TimePoint now);

}  // namespace covey
