// BucketsApi: /v1/buckets: what there is, whose it is, and what it may hold.
#pragma once

#include "admin/core.h"
#include "store/merged/conflict_log.h"

namespace covey {

class BucketsApi {
 public:
  // Everything outlives it.
  BucketsApi(AdminRegistry& admin, const AdminCore& core, SizeBook& sizes,
             const ConflictLog& conflicts);

 private:
  Task<Result<std::vector<api::Bucket>>> list();
  Task<Result<api::Bucket>> show(api::ByBucket request);
  Task<Result<api::Bucket>> create(api::NewBucket request);
  Task<Result<api::ByName>> remove(api::ByName request);
  Task<Result<api::Bucket>> give(api::OwnerChange request);
  Task<Result<api::Bucket>> grant(api::GrantChange request);
  Task<Result<api::Bucket>> set_quota(api::BucketQuota request);
  Task<Result<api::Bucket>> set_class(api::BucketClass request);
  Task<Result<api::Bucket>> set_stale_reads(api::StaleReads request);
  Task<Result<api::Bucket>> set_compression(api::BucketCompression request);
  Task<Result<std::vector<api::Conflict>>> conflicts(api::ByBucket request);

  Task<Result<BucketRef>> find(std::string name);
  Task<Result<std::string>> find_user(api::UserChoice choice);
  Result<api::Bucket> shown(const std::string& name, Result<BucketRef> bucket) const;
  Task<api::Bucket> in_detail(BucketRef bucket);

  const AdminCore core_;
  SizeBook& sizes_;
  const ConflictLog& conflicts_;
  Users& users_ = core_.accounts.users();
};

}  // namespace covey
