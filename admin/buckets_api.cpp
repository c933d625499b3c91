#include "admin/buckets_api.h"

#include "admin/classes_api.h"
#include "admin/rules.h"
#include "admin/sizes.h"
#include "proto/protocol.h"
#include "s3gw/ops/names.h"
#include "s3gw/ops/new_bucket.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

// An error gets the bucket's name.
template <class T>
Result<T> about_bucket(const std::string& name, Result<T> result) {
  if (result) return result;
  return std::unexpected(of_bucket(name, result.error()));
}

api::Bucket describe_bucket(const BucketState& bucket, const Users& users) {
  const bool restricted =
      bucket.public_access.restrict_buckets && bucket.policy && bucket.policy->is_public();
  api::Bucket shown{.name = bucket.name,
                    .id = bucket.id.hex(),
                    .owner = bucket.owner,
                    .owner_name = users.display_name(bucket.owner).value_or(""),
                    .created_ms = bucket.created.ms,
                    .region = bucket.region,
                    .generation = bucket.generation,
                    .consistency = std::string(consistency_name(bucket.consistency)),
                    .public_ = is_public(bucket) && !restricted,
                    .storage_class = bucket.storage_class,
                    .keeps_versions = bucket.versioning == Versioning::kEnabled,
                    .locks_new_objects = bucket.lock.mode != Retention::kNone,
                    .stale_reads = bucket.stale_reads,
                    .compression = bucket.compresses};
  for (const auto& [user, grant] : bucket.grants)
    shown.grants.push_back(
        {user, users.display_name(user).value_or(""), grant.read, grant.write, grant.owner});
  return shown;
}

}  // namespace

BucketsApi::BucketsApi(AdminRegistry& admin, const AdminCore& core, SizeBook& sizes,
                       const ConflictLog& conflicts)
    : core_(core), sizes_(sizes), conflicts_(conflicts) {
  admin.on(api::kListBuckets, &BucketsApi::list, this);
  admin.on(api::kGetBucket, &BucketsApi::show, this);
  admin.on(api::kCreateBucket, &BucketsApi::create, this);
  admin.on(api::kDeleteBucket, &BucketsApi::remove, this);
  admin.on(api::kGiveBucket, &BucketsApi::give, this);
  admin.on(api::kGrantBucket, &BucketsApi::grant, this);
  admin.on(api::kSetBucketQuota, &BucketsApi::set_quota, this);
  admin.on(api::kSetBucketClass, &BucketsApi::set_class, this);
  admin.on(api::kSetStaleReads, &BucketsApi::set_stale_reads, this);
  admin.on(api::kSetBucketCompression, &BucketsApi::set_compression, this);
  admin.on(api::kListConflicts, &BucketsApi::conflicts, this);
  admin.metrics.emplace_back([this](MetricText& out) {
    if (const SizesRef known = sizes_.latest()) tell_sizes(out, *known);
  });
}

Task<Result<BucketRef>> BucketsApi::find(std::string name) {
  auto bucket = co_await core_.buckets.find(name, core_.soon(), Freshness::kNow);
  co_return about_bucket(name, std::move(bucket));
}

Task<Result<std::string>> BucketsApi::find_user(api::UserChoice choice) {
  if (auto key = users_.find(choice.key)) co_return key->user_id;
  std::string user = choice.user.empty() ? choice.user_id : choice.user;
  if (user.empty())
    co_return fail(ErrorCode::kNotFound,
                   "access key " + choice.key + " does not exist; see `covey key list`");
  co_return co_await core_.names.find(std::move(user), core_.soon());
}

Result<api::Bucket> BucketsApi::shown(const std::string& name, Result<BucketRef> bucket) const {
  TRY(const BucketRef found, about_bucket(name, std::move(bucket)));
  return describe_bucket(*found, users_);
}

Task<api::Bucket> BucketsApi::in_detail(BucketRef bucket) {
  api::Bucket one = describe_bucket(*bucket, users_);
  one.versions = versions_in_words(*bucket), one.log = log_in_words(*bucket);
  for (const LifecycleRule& rule : bucket->lifecycle.rules) one.rules.push_back(in_words(rule));
  const SizesRef known = co_await known_sizes(sizes_, core_.soon());
  tell_bucket(one, known.get(), *bucket, core_.clock.wall_now());
  co_return one;
}

Task<Result<std::vector<api::Bucket>>> BucketsApi::list() {
  CO_TRY(const SizesRef sizes, co_await sizes_.fresh(core_.soon()));
  std::vector<api::Bucket> all;
  for (const BucketRef& bucket : sizes->buckets) {
    all.push_back(describe_bucket(*bucket, users_));
    tell_bucket(all.back(), sizes.get(), *bucket, core_.clock.wall_now());
  }
  co_return all;
}

Task<Result<api::Bucket>> BucketsApi::show(api::ByBucket request) {
  CO_TRY(const BucketRef bucket, co_await find(request.bucket));
  co_return co_await in_detail(bucket);
}

Task<Result<api::Bucket>> BucketsApi::create(api::NewBucket request) {
  NewBucket wanted;
  CO_TRY(wanted.owner, co_await find_user(request.owner));
  if (!valid_bucket_name(request.name))
    co_return fail(ErrorCode::kInvalid,
                   "invalid bucket name: use 3 to 63 characters from a-z, 0-9, '.' and '-', "
                   "starting and ending with a letter or digit");
  const auto consistency =
      request.consistency.empty() ? Consistency::kStrong : consistency_named(request.consistency);
  if (!consistency)
    co_return fail(ErrorCode::kInvalid, "invalid consistency: expected strong or available");
  wanted.name = request.name, wanted.region = core_.config.region,
  wanted.consistency = *consistency;
  if (core_.config.new_buckets == "closed") close_settings(wanted.settings);
  auto bucket = co_await core_.buckets.create(std::move(wanted), core_.soon());
  co_return shown(request.name, std::move(bucket));
}

Task<Result<api::ByName>> BucketsApi::remove(api::ByName request) {
  auto removed = co_await core_.buckets.remove(request.name, core_.soon());
  CO_TRY_STATUS(about_bucket(request.name, std::move(removed)));
  co_return request;
}

Task<Result<api::Bucket>> BucketsApi::give(api::OwnerChange request) {
  CO_TRY(const std::string user, co_await find_user(request.owner));
  auto bucket = co_await core_.buckets.give(request.bucket, user, core_.soon());
  co_return shown(request.bucket, std::move(bucket));
}

Task<Result<api::Bucket>> BucketsApi::grant(api::GrantChange request) {
  CO_TRY(const std::string user, co_await find_user(request.grantee));
  const Grant may{request.read, request.write, request.owner};
  auto bucket = co_await core_.buckets.grant(request.bucket, user, may, core_.soon());
  co_return shown(request.bucket, std::move(bucket));
}

Task<Result<api::Bucket>> BucketsApi::set_quota(api::BucketQuota request) {
  const std::string& name = request.bucket;
  const Buckets::SettingsChange change = [&request](auto& settings) -> Status {
    TRY(const Quota quota, changed_quota(parse_quota(settings["quota"]), request.quota));
    settings.erase("quota");
    if (quota) settings["quota"] = to_string(quota);
    return {};
  };
  auto changed = co_await core_.buckets.change_settings(name, change, core_.soon());
  CO_TRY(const BucketRef bucket, about_bucket(name, std::move(changed)));
  co_return co_await in_detail(bucket);
}

Task<Result<api::Bucket>> BucketsApi::set_class(api::BucketClass request) {
  const std::string& name = request.bucket;
  CO_TRY_STATUS(about_bucket(name, check_erasure_level(core_.topology)));
  CO_TRY(std::optional<std::string> kept,
         about_bucket(name, storage_class_named(request.storage_class)));
  if (kept == "STANDARD") kept.reset();
  auto bucket = co_await core_.buckets.set(name, kStorageClassSetting, kept, core_.soon());
  co_return shown(name, std::move(bucket));
}

Task<Result<api::Bucket>> BucketsApi::set_stale_reads(api::StaleReads request) {
  const std::string& name = request.bucket;
  CO_TRY_STATUS(check_level(core_.topology, kLocalReadsLevel, "stale reads"));
  CO_TRY(const BucketRef before, co_await find(name));
  if (before->space.available)
    co_return fail(ErrorCode::kInvalid,
                   "bucket " + name +
                       " uses `available` consistency, so a disconnected site can already read it");
  std::optional<std::string> kept;
  if (request.on) kept = "1";
  auto bucket = co_await core_.buckets.set(name, kStaleReadsSetting, kept, core_.soon());
  co_return shown(name, std::move(bucket));
}

Task<Result<api::Bucket>> BucketsApi::set_compression(api::BucketCompression request) {
  const std::string& name = request.bucket;
  CO_TRY_STATUS(check_level(core_.topology, kCompressionLevel, "compression"));
  const std::string state = request.on ? "on" : "off";
  auto changed = co_await core_.buckets.set(name, kCompressionSetting, state, core_.soon());
  CO_TRY(const BucketRef bucket, about_bucket(name, std::move(changed)));
  co_return co_await in_detail(bucket);
}

Task<Result<std::vector<api::Conflict>>> BucketsApi::conflicts(api::ByBucket request) {
  CO_TRY(const BucketRef bucket, co_await find(request.bucket));
  CO_TRY(const auto events, co_await conflicts_.read(kConflictEventsMax));
  std::vector<api::Conflict> lost;
  for (const ConflictEvent& event : events) {
    if (event.bucket() != bucket->id) continue;
    lost.push_back({.at_ms = event.at.ms,
                    .what = event.kind == ConflictEvent::Kind::kDropped ? "dropped" : "lost",
                    .version = event.loser.hex(),
                    .winner = event.winner.hex(),
                    .winner_is_deletion = event.winner_deleted});
    append_url_encoded(lost.back().key, event.object_key());  // it may hold any bytes
  }
  co_return lost;
}

}  // namespace covey
