// What buckets and users hold, and may hold, as commands, /metrics and the list of problems tell
// it. Pure.
#pragma once

#include <string>
#include <vector>

#include "report/json.h"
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

// Adds "objects", "bytes", "unfinished_uploads", "exact" (false: some nodes were not heard) and
// "age_ms" of these figures. `sizes` null: nobody knows, and nothing is added.
void tell_bucket(Json& json, const Sizes* sizes, const BucketState& bucket, WallTime now);
// The same of a user, with "buckets".
void tell_user(Json& json, const Sizes* sizes, const UserSizes& user, WallTime now);

// What {"bytes": 1000, "objects": null} changes: null takes a limit away, what is not named stays.
// Errors: kInvalid.
Result<Quota> changed_quota(Quota quota, const Json& wish);

void tell_sizes(MetricText& out, const Sizes& sizes);
// Quotas that are nearly or wholly used.
std::vector<Problem> quota_problems(const Sizes& sizes, const std::vector<UserSizes>& users);

}  // namespace covey
