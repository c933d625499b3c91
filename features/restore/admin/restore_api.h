// RestoreApi: /v1/buckets/BUCKET/restore.
#pragma once

#include "admin/core.h"
#include "features/restore/core/restorer.h"

namespace covey {

class RestoreApi {
 public:
  // Everything outlives it.
  RestoreApi(AdminRegistry& admin, const AdminCore& core, Runtime runtime, ObjectStore& store,
             Restorer& restorer);

 private:
  struct Checked {
    rows::RestoreRow wish;
    BucketRef source;
  };
  Task<Result<Checked>> check(api::RestoreRequest request);
  // Sets the id of `wish.into()`, if that is there.
  Task<Status> check_other_bucket(rows::RestoreRow& wish);
  Task<Result<api::RestorePlan>> plan(api::RestoreRequest request);
  Task<Result<api::RestoreState>> start(api::RestoreRequest request);
  Task<Result<api::RestoreState>> cancel(api::ByBucket request);
  Result<api::RestoreState> show(const api::ByBucket& request) const;

  const AdminCore core_;
  Runtime runtime_;
  ObjectStore& store_;
  Restorer& restorer_;
};

}  // namespace covey
