#include "store/register/placement.h"

#include "base/core/seeded_bug.h"

namespace covey {

Result<ReplicasRef> Placement::of(PartitionId partition) {
  if (standing_by_)
    return fail(ErrorCode::kUnavailable,
                "this node is waiting for the other nodes to confirm that its disk has not lost "
                "any writes");
  return for_looking(partition);
}

Result<ReplicasRef> Placement::for_looking(PartitionId partition) {
  std::shared_ptr<const LayoutState> layout = topology_.layout();
  if (layout != layout_) {
    layout_ = layout;
    known_.assign(layout->current.partitions(), nullptr);
  }
  if (partition >= known_.size())
    return fail(ErrorCode::kInvalid, "the partition does not exist in the layout");
  ReplicasRef& known = known_[partition];
  if (!known) {
    auto made = std::make_shared<Replicas>(replicas_of(topology_, partition));
    if (layout->joint() && SEEDED_BUG("register-joint-quorum-of-new"))
      made->sets.current = made->sets.next;
    known = std::move(made);
  }
  return known;
}

}  // namespace covey
