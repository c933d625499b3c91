// What buckets and users hold, and may hold, as commands, /metrics and the list of problems tell
// it. Pure.
#pragma once

#include <string>
#include <vector>

#include "proto/admin.api.h"
#include "report/metric_text.h"
#include "report/problems.h"
#include "store/objects/model/quota.h"
#include "store/objects/quotas/size_book.h"

namespace covey {

// Of /metrics: the largest ones; the sums count all.
inline constexpr size_t kBucketSeriesMax = 200;
inline constexpr uint64_t kQuotaWarningPercent = 90;

// A user and the quota for all of the user's buckets together.
struct UserSizes {
  std::string id, name;
  Quota quota;
};

// Add the quota and the usage. `sizes` null: nobody knows the usage.
void tell_bucket(api::Bucket& shown, const Sizes* sizes, const BucketState& bucket, WallTime now);
void tell_user(api::User& shown, const Sizes* sizes, const UserSizes& user, WallTime now);

// Errors: kInvalid (the change names no limit).
Result<Quota> changed_quota(const Quota& quota, const api::Quota& change);

void tell_sizes(MetricText& out, const Sizes& sizes);
// Quotas that are nearly or wholly used.
std::vector<Problem> quota_problems(const Sizes& sizes, const std::vector<UserSizes>& users);

}  // namespace covey
