// named_versions: which versions any row of this replica names, of whatever kind and state: heads,
// parts and uploads, displaced rows that wait to be given back, and the claims of copies. What is
// not among them nobody can read through this replica (docs/internals/adr/0009-needed-data.md).
#pragma once

#include <functional>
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

// What else the rows of a partition may name.
struct UnknownNames {
  bool any = false;       // a row cannot be read
  bool any_part = false;  // a reference does not say which parts it keeps
};
// Calls `visit` for each named version, perhaps more than once, in bounded memory. `scope` may be
// null; its stop cancels the walk. The services outlive it. Errors: kCancelled, kCorrupt, kIo.
Task<Result<UnknownNames>> visit_named_versions(Loop& loop, const Scope* scope,
                                                SegmentStore& segments, PartitionId home,
                                                std::function<void(const VersionId&)> visit);

// Of `suspects`, each an object that has attachments in `home` or a version whose blocks are at
// home there, those that a row names. All of them if a row cannot be read. Otherwise as above.
Task<Result<std::set<VersionId>>> named_versions(Loop& loop, const Scope* scope,
                                                 SegmentStore& segments, PartitionId home,
                                                 std::vector<SuspectVersion> suspects);
// Adds to `names` those that the block references of copies keep. Errors: kCorrupt, kIo.
Status add_referenced(Kv& kv, SegmentStore& segments, PartitionId home,
                      const std::vector<SuspectVersion>& suspects, std::set<VersionId>& names);

}  // namespace covey
