// FindApi: /v1/buckets/BUCKET/find.
#pragma once

#include "admin/core.h"
#include "store/objects/objects.h"

namespace covey {

class FindApi {
 public:
  // Everything outlives it.
  FindApi(AdminRegistry& admin, const AdminCore& core, Loop& loop, ObjectStore& store);

 private:
  class Matches;
  Task<Result<api::RawJson>> find(api::FindRequest request);
  // Each lists one page, and advances the cursor in `matches`.
  Task<Status> scan_objects(BucketRef bucket, std::string prefix, Matches& matches);
  Task<Status> scan_versions(BucketRef bucket, std::string prefix, Matches& matches);

  const AdminCore core_;
  Loop& loop_;
  ObjectStore& store_;
};

}  // namespace covey
