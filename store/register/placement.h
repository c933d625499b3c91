// Placement: who replicates each partition under the layout that this node has adopted.
#pragma once

#include <memory>
#include <vector>

#include "base/core/result.h"
#include "store/quorum/replicas.h"

namespace covey {

using ReplicasRef = std::shared_ptr<const Replicas>;

class Placement {
 public:
  explicit Placement(const Topology& topology) : topology_(topology) {}

  // Errors: kInvalid (the layout has no such partition), kUnavailable (this node stands by).
  Result<ReplicasRef> of(PartitionId partition);
  // The same for a node that stands by, which may look but must not take part.
  Result<ReplicasRef> for_looking(PartitionId partition);
  NodeId self() const { return topology_.self(); }
  uint32_t epoch() const { return topology_.layout()->epoch; }
  void stand_by(bool stands_by) { standing_by_ = stands_by; }

 private:
  const Topology& topology_;
  bool standing_by_ = false;
  std::shared_ptr<const LayoutState> layout_;  // of which `known_` is
  std::vector<ReplicasRef> known_;             // by partition; nullptr: not asked for yet
};

}  // namespace covey
