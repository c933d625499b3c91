// NearReplica: asks a partition's replica at this node's site, where a quorum would be a round trip
// away.
#pragma once

#include "store/register/calls.h"

namespace covey {

class NearReplica final : public SiteShortcuts {
 public:
  explicit NearReplica(ReplicaCalls& calls) : calls_(calls) {}

  // A healthy one: this node, if it is a replica.
  std::optional<NodeId> find(const Replicas& at) const;
  // Its Yes. A slow replica is not waited for, because the way over the line works, too.
  Task<std::optional<Reply>> ask(NodeId node, const Request& request);

  std::optional<NodeId> holder(PartitionId partition) const override;
  Task<std::optional<std::string>> guess(RegisterKey key) override;

 private:
  ReplicaCalls& calls_;
};

}  // namespace covey
