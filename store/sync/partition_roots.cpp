#include "store/sync/partition_roots.h"

namespace covey {

Task<Result<uint64_t>> PartitionRoots::of(PartitionId partition) {
  const uint64_t changes = registers_.replica().changes(partition);
  auto known = roots_.find(partition);
  if (known != roots_.end() && known->second.changes == changes) co_return known->second.digest;
  struct Sum {
    uint64_t digest = 0;
    std::string behind;
    bool more = true;
  } sum;
  auto add_some = [&]() -> Result<Sum> {
    Sum next = sum;
    PartitionWalk walk = own_.walk(partition, sum.behind);
    for (size_t walked = 0; walk.valid() && walked < kSyncWalkRows; walk.next(), ++walked) {
      next.digest += walk.hash();
      next.behind.assign(walk.place());
    }
    TRY_STATUS(walk.status());
    next.more = walk.valid();
    return next;
  };
  while (sum.more) {
    CO_TRY(sum, co_await own_.read(add_some));
    if (sum.more) co_await loop_.yield();
  }
  const uint64_t digest = sum.digest;
  if (registers_.replica().changes(partition) == changes) roots_[partition] = Root{changes, digest};
  co_return digest;
}

}  // namespace covey
