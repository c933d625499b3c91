// LeaseGrants: the read leases that this replica has granted (protocol.md, "Read leases"). While a
// grant runs, the replica's answers name the lease holder, and writes wait for that node.
#pragma once

#include <map>
#include <vector>

#include "base/async/scope.h"
#include "store/meta/kv.h"
#include "store/register/messages.h"
#include "store/register/placement.h"

namespace covey {

// A lease holder that dies holds writes up for this long.
inline constexpr Duration kLeaseTime = std::chrono::seconds(2);
// After a revocation. Else a node that only the grantor hears would stall writes again at once.
inline constexpr Duration kLeaseBar = std::chrono::seconds(30);

class LeaseGrants {
 public:
  // Everything outlives it; `scope` joins its tasks.
  LeaseGrants(Clock& clock, Kv& kv, Placement& placement, Scope& scope);

  // The replicas that may hold a lease of this one on the partition.
  NodeMask named(PartitionId partition) {
    return grants_.empty() && !forgot_ ? NodeMask{0} : holders(partition);
  }
  // Answers kLease.
  Task<Reply> grant(NodeId to, LeaseRequest request);
  // Answers kRevoke, once the grants to these nodes have run out.
  Task<Reply> revoke(ReplicasRef at, PartitionId partition, NodeMask nodes);

 private:
  struct Grant {
    std::pair<uint32_t, uint64_t> request;  // the newest: the node's boot epoch and its number
    std::vector<PartitionId> partitions;    // sorted
    TimePoint until, barred_until;          // by Clock::since_boot()
  };
  NodeMask holders(PartitionId partition);
  bool may_grant(const NodeId& to, const LeaseRequest& request);
  Task<void> outlast_last_process();

  Clock& clock_;
  Kv& kv_;
  Placement& placement_;
  Scope& scope_;
  std::map<NodeId, Grant> grants_;
  bool forgot_ = false;                  // grants of the last process may still run
  bool noting_ = false, noted_ = false;  // kLeasesRow is being written; it is durable
};

}  // namespace covey
