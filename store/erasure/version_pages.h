// VersionPages: lists the versions of a partition that can have a profile on this node, in order,
// one page at a time.
//
// Loop thread only.
#pragma once

#include <optional>

#include "store/block/block_service.h"
#include "store/erasure/profile_walk.h"

namespace covey {

class VersionPages {
 public:
  VersionPages(Loop& loop, Scope& scope, Kv& kv, BlockService& blocks, PartitionId home)
      : loop_(loop), scope_(scope), kv_(kv), blocks_(blocks), home_(home) {}

  // Adds the next page to `profiles`, which must be empty. True: there may be more.
  // Errors: kCancelled, kCorrupt, kIo.
  Task<Result<bool>> next(WantedProfiles& profiles);

 private:
  Task<Result<bool>> next_with_blocks(WantedProfiles& profiles);

  Loop& loop_;
  Scope& scope_;
  Kv& kv_;
  BlockService& blocks_;
  PartitionId home_;
  std::optional<BlockId> after_;
};

}  // namespace covey
