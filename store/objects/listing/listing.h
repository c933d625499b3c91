// Listings of objects, of their versions and of uploads. All merge one ordered stream per index
// shard (shard_stream.h).
#pragma once

#include "store/objects/model/requests.h"

namespace covey {

class BucketRows;
class MergedRows;

Task<Result<ListResult>> list_objects(BucketRows& rows, ListRequest request, TimePoint deadline);
Task<Result<ListVersionsResult>> list_versions(BucketRows& rows, ListVersionsRequest request,
                                               TimePoint deadline);
// The same of an available bucket, whose versions are of another kind: what lost to concurrent
// writes.
Task<Result<ListVersionsResult>> list_merged_versions(MergedRows& rows, const Clock& clock,
                                                      ListVersionsRequest request,
                                                      TimePoint deadline);
Task<Result<ListUploadsResult>> list_uploads(BucketRows& rows, ListUploadsRequest request,
                                             TimePoint deadline);

}  // namespace covey
