// NetworkApi: this node's paths and their figures, and `covey status --network`.
#pragma once

#include "admin/cluster_view.h"
#include "admin/health_watch.h"
#include "admin/registry.h"
#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "cluster/members/traffic.h"
#include "gossip/swim/driver.h"
#include "peer/grpc/grpc_peers.h"
#include "store/line/lines.h"
#include "store/meta/kv.h"

namespace covey {

// What a node has answered to the question for its paths.
struct NodePaths {
  NodeView node;
  std::optional<api::PathList> said;
};
// One entry for each two nodes, those of different zones first. Pure.
std::vector<api::NodePair> node_pairs(const std::vector<NodePaths>& nodes);

class NetworkApi {
 public:
  // Everything outlives it.
  struct Sources {
    Runtime runtime;
    Kv& kv;
    GrpcPeers& links;
    Peers& peers;  // for questions to other nodes
    const Gossip& gossip;
    const Lines& lines;
    ClusterView& view;
    HealthWatch& health;
  };
  NetworkApi(AdminRegistry& admin, Sources sources);

  // This node's paths that are not direct.
  std::vector<api::Path> detours();
  // Counts the traffic, and keeps it for the next start.
  Job job();

 private:
  struct Outage {
    TimePoint since;
    uint64_t boot = 0;  // of the other node
  };
  api::Path path_to(const MemberView& member);
  api::PathList own_paths();
  Task<void> count();
  Task<Status> count_and_save(bool last);
  Task<Result<PeerMessage>> answer();
  Task<void> ask(NodePaths& node);
  Task<Result<api::Network>> show();
  void tell(MetricText& out);

  Sources sources_;
  Traffic traffic_;
  bool counting_ = false;
  TrafficSaves saves_;
  std::map<NodeId, Outage> outages_;
  std::set<NodeId>
      dead_beside_relay_;  // a later failure of the relay does not explain their silence
};

}  // namespace covey
