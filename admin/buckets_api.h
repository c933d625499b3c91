// BucketsApi: /v1/buckets: what there is, whose it is, and what it may hold.
#pragma once

#include <string>

#include "admin/user_names.h"
#include "gossip/ring/topology.h"
#include "store/merged/conflict_log.h"
#include "store/objects/objects.h"
#include "store/objects/quotas/size_book.h"

namespace covey {

class BucketsApi {
 public:
  struct Sources {
    ObjectStore& objects;
    Users& users;
    SizeBook& sizes;
    const ConflictLog& conflicts;
    const Topology& topology;
    std::string region;
    bool closed_buckets = false;  // how new ones begin: GatewaySettings
  };
  // Everything outlives it.
  BucketsApi(const Clock& clock, UserNames& names, Sources sources)
      : clock_(clock), names_(names), sources_(std::move(sources)) {}

  // `rest`: "conflicts", "quota", "owner" or "grants"; empty: the bucket itself.
  Task<HttpResponse> answer(std::string method, std::string name, std::string rest, Json wish);

 private:
  Task<HttpResponse> list();
  // Whom a request concerns: an access key of theirs, or their name or id.
  Task<Result<std::string>> find_user(Json wish);
  // `wish`: as for changed_quota().
  Task<Result<BucketRef>> change_quota(std::string bucket, Json wish);
  Task<Result<BucketRef>> change_class(std::string bucket, Json wish);
  HttpResponse conflicts(const BucketState& bucket) const;

  const Clock& clock_;
  UserNames& names_;
  Sources sources_;
};

}  // namespace covey
