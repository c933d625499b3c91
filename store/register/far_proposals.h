// FarProposals: a proposal to a holder at another site ends after one round trip. The holder's
// replica and one at this site are a quorum. So this site's answer to a Learn goes along, and the
// row is chosen as soon as both have it (protocol.md, "Across sites").
#pragma once

#include <map>

#include "store/register/near_replica.h"

namespace covey {

class FarProposals {
 public:
  FarProposals(ReplicaCalls& calls, NearReplica& near) : calls_(calls), near_(near) {}

  // A replica at this site that is a quorum with the holder. nullopt: there is none, or the holder
  // is near.
  std::optional<NodeId> partner_of(const NodeId& holder, const Replicas& at) const;
  // The partner's answer to a Learn under that ballot. nullopt: it has promised another one.
  Task<std::optional<NearAnswer>> learn(NodeId partner, RegisterKey key, Ballot ballot);

  struct Proposal {
    NodeId holder, partner;
    uint32_t epoch = 0;
    Fence fence;
    Replies replies;  // gets a Yes in the holder's name
  };
  void begin(uint64_t number, Proposal proposal) { open_.emplace(number, std::move(proposal)); }
  void end(uint64_t number) { open_.erase(number); }
  // Takes a kStored. REQUIRES: it names this node's boot epoch.
  Task<void> stored(NodeId from, StoredRequest notice);

 private:
  bool names_only_these(const Proposal& proposal, PartitionId partition, NodeMask named) const;

  ReplicaCalls& calls_;
  NearReplica& near_;
  std::map<uint64_t, Proposal> open_;
};

}  // namespace covey
