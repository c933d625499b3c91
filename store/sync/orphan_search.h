// OrphanSearch: picks the versions of a partition that may be orphans, in bounded memory. It proves
// nothing: Orphans judges what it finds. An orphan that one search misses is found by a later one.
//
// Loop thread only.
#pragma once

#include <map>
#include <set>

#include "base/async/runtime.h"
#include "store/block/block_service.h"
#include "store/sync/version_filter.h"

namespace covey {

class OrphanSearch {
 public:
  // Everything outlives it. A stop of `scope` ends a search.
  OrphanSearch(Runtime runtime, const Scope& scope, Kv& kv, BlockService& blocks, Duration min_age)
      : runtime_(runtime), scope_(scope), kv_(kv), blocks_(blocks), min_age_(min_age) {}

  // Versions older than `min_age` that no row here names. Errors: kCancelled, kCorrupt, kIo.
  Task<Result<std::set<VersionId>>> find(PartitionId home);
  // Whether a search after `min_age` could find what the last one has only noted.
  bool has_candidates() const { return !unnamed_.empty(); }

 private:
  // `named` outlives the tasks.
  Task<Result<std::set<VersionId>>> with_old_blocks(PartitionId home, const VersionFilter& named,
                                                    TimePoint written_before);
  Task<Result<std::set<VersionId>>> with_attachments(PartitionId home, const VersionFilter& named);
  void keep_unnamed(PartitionId home, const std::set<VersionId>& objects, std::set<VersionId>& old);

  Runtime runtime_;
  const Scope& scope_;
  Kv& kv_;
  BlockService& blocks_;
  Duration min_age_;
  // Since when no row has named these versions, which have attachments or blocks to repair.
  std::map<PartitionId, std::map<VersionId, TimePoint>> unnamed_;
};

}  // namespace covey
