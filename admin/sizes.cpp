#include "admin/sizes.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/human.h"

namespace covey {
namespace {

api::Quota describe_quota(const Quota& quota) {
  return {std::make_optional(quota.bytes), std::make_optional(quota.objects)};
}

api::Usage usage_of(const Quota& quota, const Usage& held, bool exact, int64_t age_ms) {
  api::Usage usage{held.objects, held.bytes, held.uploads, exact, std::max<int64_t>(0, age_ms)};
  usage.compressed_bytes = held.compressed_bytes();
  if (quota) usage.quota_used_percent = percent_used(quota, held);
  return usage;
}

// "9.1 GiB of 10.0 GiB and 5 of 10 objects".
std::string used_of(const Quota& quota, const Usage& held) {
  std::string text;
  if (quota.bytes)
    text = human_size(static_cast<uint64_t>(held.bytes)) + " of " + human_size(*quota.bytes);
  if (quota.objects)
    text += fmt::format("{}{} of {} objects", text.empty() ? "" : " and ", held.objects,
                        *quota.objects);
  return text;
}

std::optional<Problem> quota_problem(const Quota& quota, const Usage& held,
                                     const std::string& whose, const std::string& command) {
  const uint64_t percent = percent_used(quota, held);
  if (!quota || percent < kQuotaWarningPercent) return std::nullopt;
  Problem problem;
  problem.kind = "quota-nearly-used";
  problem.what =
      fmt::format("{} has used {} of its quota: {}", whose,
                  percent >= 100 ? "all" : fmt::format("{}%", percent), used_of(quota, held));
  problem.over = "the quota of " + whose + " is no longer nearly exhausted";
  problem.means = percent >= 100 ? "uploads are rejected; reads and deletes still work"
                                 : "uploads will be rejected when the quota is reached";
  problem.next = {"delete objects, or raise the quota: " + command};
  return problem;
}

}  // namespace

void tell_bucket(api::Bucket& shown, const Sizes* sizes, const BucketState& bucket, WallTime now) {
  shown.quota = describe_quota(bucket.quota);
  if (!sizes) return;
  shown.usage =
      usage_of(bucket.quota, sizes->of(bucket.id), sizes->exact(bucket), now.ms - sizes->at.ms);
}

void tell_user(api::User& shown, const Sizes* sizes, const UserSizes& user, WallTime now) {
  shown.quota = describe_quota(user.quota);
  if (!sizes) return;
  bool exact = true;
  shown.buckets = 0;
  for (const BucketRef& bucket : sizes->buckets) {
    if (bucket->owner != user.id) continue;
    ++*shown.buckets;
    exact = exact && sizes->exact(*bucket);
  }
  shown.usage = usage_of(user.quota, sizes->of_user(user.id), exact, now.ms - sizes->at.ms);
}

Result<Quota> changed_quota(const Quota& quota, const api::Quota& change) {
  if (!change.bytes && !change.objects)
    return fail(ErrorCode::kInvalid, "a quota requires a limit on bytes, on objects, or on both");
  return Quota{change.bytes.value_or(quota.bytes), change.objects.value_or(quota.objects)};
}

void tell_sizes(MetricText& out, const Sizes& sizes) {
  std::vector<const BucketState*> shown;
  Usage all;
  for (const BucketRef& bucket : sizes.buckets) {
    shown.push_back(bucket.get());
    all += sizes.of(bucket->id);
  }
  std::stable_sort(shown.begin(), shown.end(), [&](const auto* a, const auto* b) {
    return sizes.of(a->id).bytes > sizes.of(b->id).bytes;
  });
  shown.resize(std::min(shown.size(), kBucketSeriesMax));
  auto series = [&](std::string_view name, std::string_view help, auto value_of) {
    out.family(name, help);
    for (const BucketState* bucket : shown)
      if (std::optional<int64_t> value = value_of(*bucket))
        out.line({{"bucket", bucket->name}}, *value);
  };
  using Value = std::optional<int64_t>;
  out.add("covey_buckets", "Number of buckets in the cluster.", sizes.buckets.size());
  out.add("covey_objects", "Number of objects in the cluster.", all.objects);
  out.add("covey_objects_size_bytes", "Total size of all objects, excluding redundant copies.",
          all.bytes);
  out.add("covey_objects_compressed_bytes",
          "Total size of all objects after compression, excluding redundant copies.",
          all.compressed_bytes());
  out.add("covey_sizes_timestamp_seconds", "Time at which the bucket sizes were last collected.",
          static_cast<double>(sizes.at.ms) / 1000);
  out.add("covey_sizes_partitions_missing", "Partitions whose usage statistics may be incomplete.",
          sizes.silent.size() + sizes.behind.size());
  series("covey_bucket_objects", "Number of objects in each of the largest buckets.",
         [&](const BucketState& b) -> Value { return sizes.of(b.id).objects; });
  series("covey_bucket_size_bytes", "Size of the objects in each of the largest buckets.",
         [&](const BucketState& b) -> Value { return sizes.of(b.id).bytes; });
  series("covey_bucket_compressed_bytes",
         "Size of the objects in each of the largest buckets after compression.",
         [&](const BucketState& b) -> Value { return sizes.of(b.id).compressed_bytes(); });
  series("covey_bucket_unfinished_uploads",
         "Incomplete multipart uploads in each of the largest buckets.",
         [&](const BucketState& b) -> Value { return sizes.of(b.id).uploads; });
  series("covey_bucket_quota_bytes", "Size limit of each of the largest buckets that has a quota.",
         [](const BucketState& b) -> Value { return b.quota.bytes; });
  series("covey_bucket_quota_objects",
         "Object limit of each of the largest buckets that has a quota.",
         [](const BucketState& b) -> Value { return b.quota.objects; });
}

std::vector<Problem> quota_problems(const Sizes& sizes, const std::vector<UserSizes>& users) {
  std::vector<Problem> problems;
  for (const BucketRef& bucket : sizes.buckets) {
    auto problem = quota_problem(bucket->quota, sizes.of(bucket->id), "bucket " + bucket->name,
                                 "covey bucket quota " + bucket->name + " --bytes ...");
    if (!problem) continue;
    problem->bucket = bucket->name;
    problems.push_back(std::move(*problem));
  }
  for (const UserSizes& user : users) {
    auto problem = quota_problem(user.quota, sizes.of_user(user.id), "user " + user.name,
                                 "covey user quota " + user.name + " --bytes ...");
    if (!problem) continue;
    problem->user = user.name;
    problems.push_back(std::move(*problem));
  }
  return problems;
}

}  // namespace covey
