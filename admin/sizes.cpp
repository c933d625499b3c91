#include "admin/sizes.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/human.h"

namespace covey {
namespace {

Json limit_json(const std::optional<uint64_t>& limit) { return limit ? Json(*limit) : Json(); }

void tell(Json& json, const Quota& quota, const Sizes* sizes, const Usage& held, bool exact,
          WallTime now) {
  json["quota"] = {{"bytes", limit_json(quota.bytes)}, {"objects", limit_json(quota.objects)}};
  if (!sizes) return;
  json["objects"] = held.objects, json["bytes"] = held.bytes;
  json["unfinished_uploads"] = held.uploads;
  json["exact"] = exact;
  json["age_ms"] = std::max<int64_t>(0, now.ms - sizes->at.ms);
  if (quota) json["quota_used_percent"] = percent_used(quota, held);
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
  problem.what = fmt::format("{} of the quota of {} are used: {}",
                             percent >= 100 ? "all" : fmt::format("{} %", percent), whose,
                             used_of(quota, held));
  problem.over = "the quota of " + whose + " has room again";
  problem.means = percent >= 100 ? "uploads there are refused; reads and deletes work"
                                 : "uploads there are refused when all is used";
  problem.next = {"delete objects there, or allow more: " + command};
  return problem;
}

}  // namespace

void tell_bucket(Json& json, const Sizes* sizes, const BucketState& bucket, WallTime now) {
  const Usage held = sizes ? sizes->of(bucket.id) : Usage();
  tell(json, bucket.quota, sizes, held, sizes && sizes->exact(bucket), now);
}

void tell_user(Json& json, const Sizes* sizes, const UserSizes& user, WallTime now) {
  bool exact = true;
  size_t buckets = 0;
  for (size_t i = 0; sizes && i < sizes->buckets.size(); ++i) {
    const BucketState& bucket = *sizes->buckets[i];
    if (bucket.owner != user.id) continue;
    ++buckets;
    exact = exact && sizes->exact(bucket);
  }
  if (sizes) json["buckets"] = buckets;
  tell(json, user.quota, sizes, sizes ? sizes->of_user(user.id) : Usage(), exact, now);
}

Result<Quota> changed_quota(Quota quota, const Json& wish) {
  bool changes = false;
  for (auto& [name, limit] :
       {std::pair("bytes", &quota.bytes), std::pair("objects", &quota.objects)}) {
    auto value = wish.is_object() ? wish.find(name) : wish.end();
    if (value == wish.end()) continue;
    changes = true;
    if (!value->is_null() && !value->is_number_unsigned())
      return fail(ErrorCode::kInvalid,
                  fmt::format("the {} of a quota are a whole number, or null for none", name));
    *limit = value->is_null() ? std::nullopt : std::optional(value->get<uint64_t>());
  }
  if (!changes) return fail(ErrorCode::kInvalid, "a quota has bytes, objects or both");
  return quota;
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
  out.add("covey_buckets", "Buckets of the cluster.", sizes.buckets.size());
  out.add("covey_objects", "Objects of the cluster.", all.objects);
  out.add("covey_objects_size_bytes", "What users stored, each object counted once.", all.bytes);
  out.add("covey_sizes_timestamp_seconds", "When the nodes were last asked for these figures.",
          static_cast<double>(sizes.at.ms) / 1000);
  out.add("covey_sizes_partitions_missing", "Partitions whose figures may be incomplete.",
          sizes.silent.size() + sizes.behind.size());
  series("covey_bucket_objects", "Objects of each of the largest buckets.",
         [&](const BucketState& b) -> Value { return sizes.of(b.id).objects; });
  series("covey_bucket_size_bytes", "Their bytes.",
         [&](const BucketState& b) -> Value { return sizes.of(b.id).bytes; });
  series("covey_bucket_unfinished_uploads", "Multipart uploads that are open there.",
         [&](const BucketState& b) -> Value { return sizes.of(b.id).uploads; });
  series("covey_bucket_quota_bytes", "What such a bucket may hold, where there is a quota.",
         [](const BucketState& b) -> Value { return b.quota.bytes; });
  series("covey_bucket_quota_objects", "Likewise, in objects.",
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
