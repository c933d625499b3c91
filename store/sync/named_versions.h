// named_versions: which versions any row of this replica names, of whatever kind and state: heads,
// parts and uploads, displaced rows that wait to be given back, and the claims of copies. What is
// not among them nobody can read through this replica (docs/internals/adr/0009-needed-data.md).
#pragma once

#include <set>
#include <vector>

#include "base/async/loop.h"
#include "base/async/task.h"
#include "store/block/segment_store.h"
#include "store/meta/kv.h"

namespace covey {

struct SuspectVersion {
  VersionId version;
  bool part = false;  // of a multipart upload, or not known
};

// Of `suspects`, each an object that has attachments in `home` or a version whose blocks are at
// home there, those that a row names. All of them if a row cannot be read. Other versions may be
// among the result. The services outlive it. Errors: kCorrupt, kIo.
Task<Result<std::set<VersionId>>> named_versions(Loop& loop, Kv& kv, SegmentStore& segments,
                                                 PartitionId home,
                                                 std::vector<SuspectVersion> suspects);
// Adds to `names` those that the block references of copies keep. Errors: kCorrupt, kIo.
Status add_referenced(Kv& kv, SegmentStore& segments, PartitionId home,
                      const std::vector<SuspectVersion>& suspects, std::set<VersionId>& names);

}  // namespace covey
