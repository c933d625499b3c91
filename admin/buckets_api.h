// BucketsApi: /v1/buckets: what there is, whose it is, and what it may hold.
#pragma once

#include <string>

#include "admin/registry.h"
#include "admin/user_names.h"
#include "gossip/ring/topology.h"
#include "store/merged/conflict_log.h"
#include "store/objects/buckets/buckets.h"
#include "store/objects/quotas/size_book.h"

namespace covey {

class BucketsApi {
 public:
  struct Sources {
    Buckets& buckets;
    Users& users;
    SizeBook& sizes;
    const ConflictLog& conflicts;
    const Topology& topology;
    std::string region;
    bool closed_buckets = false;  // how new ones begin: GatewaySettings
  };
  // Everything outlives it.
  BucketsApi(AdminRegistry& admin, const Clock& clock, UserNames& names, Sources sources);

 private:
  Task<Result<std::vector<api::Bucket>>> list();
  Task<Result<api::Bucket>> show(api::ByBucket request);
  Task<Result<api::Bucket>> create(api::NewBucket request);
  Task<Result<api::ByName>> remove(api::ByName request);
  Task<Result<api::Bucket>> give(api::OwnerChange request);
  Task<Result<api::Bucket>> grant(api::GrantChange request);
  Task<Result<api::Bucket>> set_quota(api::BucketQuota request);
  Task<Result<api::Bucket>> set_class(api::BucketClass request);
  Task<Result<std::vector<api::Conflict>>> conflicts(api::ByBucket request);

  Task<Result<BucketRef>> find(std::string name);
  Task<Result<std::string>> find_user(api::UserChoice choice);
  Result<api::Bucket> shown(const std::string& name, Result<BucketRef> bucket) const;
  Task<api::Bucket> in_detail(BucketRef bucket);

  const Clock& clock_;
  UserNames& names_;
  Sources sources_;
};

}  // namespace covey
