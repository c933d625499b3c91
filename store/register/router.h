// Router: sends a mutation to the holder of the key's partition. No mutation takes effect twice.
#pragma once

#include <map>
#include <string>

#include "store/register/far_proposals.h"
#include "store/register/holder.h"

namespace covey {

class Router {
 public:
  // `boot` is this node's boot epoch. Everything outlives the router.
  Router(ReplicaCalls& calls, NearReplica& near, const Peers& peers, Replica& replica,
         Holder& holder, const Topology& topology, uint32_t boot)
      : calls_(calls),
        peers_(peers),
        topology_(topology),
        replica_(replica),
        holder_(holder),
        boot_(boot),
        far_(calls, near) {}

  // As Registers::mutate. Asks the first healthy replica to execute the mutation. If that replica
  // does not answer and may have executed it, the other replicas look for the operation in their
  // rows. It is executed again only if they prove that it was not written and never will be. For
  // that proof, a proposal names the highest ballot under which the holder may execute it.
  Task<Result<std::string>> mutate(RegisterKey key, Mutation mutation, TimePoint deadline);

  // A holder of the partition has given this rank.
  void heard(PartitionId partition, const Rank& rank) {
    Rank& known = ranks_[partition];
    known = std::max(known, rank);
  }

  FarProposals& far() { return far_; }

  // Asks the partition's holder to settle the key (holder.h). Errors: kUnavailable, kNoSpace.
  Task<Status> settle(RegisterKey key, Rank above, TimePoint deadline);

 private:
  struct Sent {
    bool answered = false;   // false: see `delivered`
    bool delivered = false;  // perhaps; false: certainly not
    Reply reply;
  };
  Task<Sent> propose(NodeId to, std::string head, TimePoint deadline, Replies replies = {});
  Task<Result<std::string>> look_elsewhere(ReplicasRef at, NodeId tried, LookUpRequest request,
                                           TimePoint deadline);
  ProposeRequest proposal_of(const RegisterKey& key, const Mutation& mutation, uint32_t epoch,
                             bool bound, TimePoint deadline);
  uint32_t boot_of(const NodeId& node, uint64_t connection) const;

  ReplicaCalls& calls_;
  const Peers& peers_;
  const Topology& topology_;
  Replica& replica_;
  Holder& holder_;
  const uint32_t boot_;
  FarProposals far_;
  uint64_t proposals_ = 0;  // since this node started
  struct Boot {
    uint32_t boot = 0;
    uint64_t connection = 0;  // on which the holder told it
  };
  std::map<PartitionId, Rank> ranks_;  // the highest that were heard of
  std::map<NodeId, Boot> boots_;       // the boot epochs of holders
};

}  // namespace covey
