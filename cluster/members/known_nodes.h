// KnownNodes: where this node finds the others. Before it hears them that is `seeds` and what it
// remembers of its last run. What it hears now goes to the peers, with names resolved, and is kept
// for the next start.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "cluster/layout/cluster.h"
#include "cluster/members/gossip_thread.h"
#include "cluster/members/host_names.h"
#include "cluster/members/member_file.h"
#include "cluster/members/own_meta.h"
#include "cluster/members/peer_list.h"
#include "config/config.h"
#include "peer/grpc/grpc_peers.h"
#include "store/meta/kv.h"

namespace covey {

class KnownNodes {
 public:
  // Everything outlives it. Names are looked up in `scope`.
  KnownNodes(const Config& config, Runtime runtime, Scope& scope, Kv& kv, GossipThread& gossip,
             GrpcPeers& links, OwnMeta& own_meta)
      : config_(config),
        runtime_(runtime),
        kv_(kv),
        gossip_(gossip),
        links_(links),
        own_meta_(own_meta),
        self_(links.self()),
        names_(runtime.clock, scope, [this] { tell_addresses(); }) {}
  // Reads what it remembers; `more` are known besides. Errors: kCorrupt, kIo.
  // `secret_file`: the one beside which a node without seeds keeps its PeerList.
  Status load(const std::vector<Address>& more, const std::string& secret_file);
  // nullopt: this node has seeds.
  const std::optional<PeerList>& peer_list() const { return peer_list_; }

  // Tells gossip its seeds, and the peers where each node is. Once gossip has started, and whenever
  // it shows something new or `seeds` has changed.
  void tell_addresses();
  // One more seed: a box that was invited, and cannot dial this one.
  void add_seed(Address address);
  // Keeps who the others are as soon as it is known, and where this node is. Wake it when gossip or
  // the layout shows something new. `cluster` outlives it.
  Job job(Cluster& cluster);

  // Gossip addresses, not of this node. Some are names.
  const std::vector<Address>& addresses() const { return peers_; }
  // These and the seeds', as they were resolved last.
  const std::vector<Address>& seeds() const { return seeds_; }
  // Of the others that are thought to live, at most kKnownPeersMax.
  std::vector<Address> live() const;
  bool knows_members() const { return !members_.empty(); }
  // Where a member gossiped when all were known last.
  std::optional<Address> last_known(const NodeId& member) const;
  // Gossip addresses of nodes that a new box may turn to, this one's first.
  std::vector<std::string> seeds_for_others() const;

 private:
  Task<Status> remember(Cluster& cluster);
  Task<Status> remember_peers();
  Task<Status> remember_members(std::shared_ptr<const LayoutState> layout);

  const Config& config_;
  Runtime runtime_;
  Kv& kv_;
  GossipThread& gossip_;
  GrpcPeers& links_;
  OwnMeta& own_meta_;
  const NodeId self_;
  HostNames names_;
  std::optional<PeerList> peer_list_;
  bool misses_members_ = true;  // as the job saw it last
  std::vector<Address> invited_;
  std::vector<Address> peers_;        // as they are kept
  std::vector<KnownMember> members_;  // likewise
  std::vector<Address> seeds_;
};

}  // namespace covey
