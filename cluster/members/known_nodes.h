// KnownNodes: where this node finds the others. Before it hears them that is `seeds` and what it
// remembers of its last run. What it hears now is kept for the next start.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "cluster/layout/cluster.h"
#include "cluster/members/gossip_thread.h"
#include "cluster/members/member_file.h"
#include "cluster/members/own_meta.h"
#include "config/config.h"
#include "store/meta/kv.h"

namespace covey {

class KnownNodes {
 public:
  // Everything outlives it. `self`: this node's id.
  KnownNodes(const Config& config, Runtime runtime, Kv& kv, GossipThread& gossip, OwnMeta& own_meta,
             NodeId self)
      : config_(config),
        runtime_(runtime),
        kv_(kv),
        gossip_(gossip),
        own_meta_(own_meta),
        self_(self) {}
  // Reads what it remembers; `more` are known besides. Errors: kCorrupt, kIo.
  Status load(const std::vector<Address>& more);

  // Tells gossip the addresses of `seeds` as they are now; names that do not resolve yet are tried
  // again. Once gossip has started, and whenever `seeds` has changed.
  void find_seeds(Scope& scope);
  // Keeps who the others are as soon as it is known, and where this node is. Wake it when gossip or
  // the layout shows something new. `cluster` outlives it.
  Job job(Cluster& cluster);

  // Gossip addresses, not of this node.
  const std::vector<Address>& addresses() const { return peers_; }
  // These and the seeds', as they were resolved last.
  const std::vector<Address>& seeds() const { return seeds_; }
  // Of the others that are thought to live, at most kKnownPeersMax.
  std::vector<Address> live() const;
  // Where a member gossiped when all were known last.
  std::optional<Address> last_known(const NodeId& member) const;
  // Gossip addresses of nodes that a new box may turn to, this one's first.
  std::vector<std::string> seeds_for_others() const;

 private:
  Task<void> resolve(Scope& scope, uint64_t change);
  Task<Status> remember(Cluster& cluster);
  Task<Status> remember_peers();
  Task<Status> remember_members(std::shared_ptr<const LayoutState> layout);

  const Config& config_;
  Runtime runtime_;
  Kv& kv_;
  GossipThread& gossip_;
  OwnMeta& own_meta_;
  const NodeId self_;
  uint64_t change_ = 0;               // counts calls of find_seeds()
  std::vector<Address> peers_;        // as they are kept
  std::vector<KnownMember> members_;  // likewise
  std::vector<Address> seeds_;
};

}  // namespace covey
