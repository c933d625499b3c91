#include "admin/buckets_api.h"

#include <fmt/format.h>

#include "admin/classes_api.h"
#include "admin/quotas.h"
#include "admin/reply.h"
#include "admin/rules.h"
#include "admin/sizes.h"
#include "s3gw/ops/names.h"
#include "s3gw/ops/new_bucket.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

HttpResponse bucket_error(const std::string& name, Error error) {
  std::string what = error.message.empty() ? std::string(error_name(error.code)) : error.message;
  error.message = fmt::format("bucket {}: {}", name, what);
  return error_reply(error);
}

Json bucket_json(const BucketState& bucket, const Users& users) {
  Json json;
  json["name"] = bucket.name;
  json["id"] = bucket.id.hex();
  json["owner"] = bucket.owner;
  json["owner_name"] = users.display_name(bucket.owner).value_or("");
  json["created_ms"] = bucket.created.ms;
  json["region"] = bucket.region;
  json["generation"] = bucket.generation;
  json["consistency"] = consistency_name(bucket.consistency);
  const bool restricted =
      bucket.public_access.restrict_buckets && bucket.policy && bucket.policy->is_public();
  json["public"] = is_public(bucket) && !restricted;
  if (!bucket.storage_class.empty()) json["storage_class"] = bucket.storage_class;
  json["keeps_versions"] = bucket.versioning == Versioning::kEnabled;
  json["locks_new_objects"] = bucket.lock.mode != Retention::kNone;
  json["grants"] = Json::array();
  for (const auto& [user, grant] : bucket.grants) {
    Json g;
    g["user_id"] = user;
    g["name"] = users.display_name(user).value_or("");
    g["read"] = grant.read, g["write"] = grant.write, g["owner"] = grant.owner;
    json["grants"].push_back(std::move(g));
  }
  return json;
}

}  // namespace

// What this node saw of concurrent writes, the newest first. Keys may hold any bytes: they are
// shown as in a URL.
HttpResponse BucketsApi::conflicts(const BucketState& bucket) const {
  auto events = sources_.conflicts.list(kConflictEventsMax);
  if (!events) return error_reply(events.error());
  Json lost = Json::array();
  for (const ConflictEvent& event : *events) {
    if (event.bucket() != bucket.id) continue;
    std::string key;
    append_url_encoded(key, event.object_key());
    Json json;
    json["at_ms"] = event.at.ms;
    json["key"] = key;
    json["what"] = event.kind == ConflictEvent::Kind::kDropped ? "dropped" : "lost";
    json["version"] = event.loser.hex();
    json["winner"] = event.winner.hex();
    json["winner_is_deletion"] = event.winner_deleted;
    lost.push_back(std::move(json));
  }
  return reply(200, lost);
}

Task<Result<BucketRef>> BucketsApi::change_quota(std::string bucket, Json wish) {
  CO_TRY(BucketRef now,
         co_await sources_.objects.buckets().find(bucket, call_deadline(clock_), Freshness::kNow));
  CO_TRY(Quota quota, changed_quota(now->quota, wish));
  std::optional<std::string> kept;
  if (quota) kept = to_string(quota);
  co_return co_await sources_.objects.buckets().set(std::move(bucket), "quota", std::move(kept),
                                                    call_deadline(clock_));
}

Task<Result<BucketRef>> BucketsApi::change_class(std::string bucket, Json wish) {
  CO_TRY_STATUS(check_erasure_level(sources_.topology));
  CO_TRY(std::optional<std::string> name, storage_class_named(text_of(wish, "storage_class")));
  if (name == "STANDARD") name.reset();
  co_return co_await sources_.objects.buckets().set(std::move(bucket), kStorageClassSetting,
                                                    std::move(name), call_deadline(clock_));
}

Task<Result<std::string>> BucketsApi::find_user(Json wish) {
  std::string user = text_of(wish, "user"), access = text_of(wish, "key");
  if (user.empty()) user = text_of(wish, "user_id");  // as earlier releases ask
  if (auto key = sources_.users.find(access)) co_return key->user_id;
  if (user.empty())
    co_return fail(ErrorCode::kNotFound,
                   "there is no access key " + access + ": covey key list shows them");
  co_return co_await names_.find(std::move(user), call_deadline(clock_));
}

Task<HttpResponse> BucketsApi::list() {
  auto all = co_await sources_.sizes.fresh(call_deadline(clock_));
  if (!all) co_return error_reply(all.error());
  Json shown = Json::array();
  for (const BucketRef& bucket : (*all)->buckets) {
    shown.push_back(bucket_json(*bucket, sources_.users));
    tell_bucket(shown.back(), all->get(), *bucket, clock_.wall_now());
  }
  co_return reply(200, shown);
}

Task<HttpResponse> BucketsApi::answer(std::string method, std::string name, std::string rest,
                                      Json wish) {
  ObjectStore& objects = sources_.objects;
  if (method == "GET" && name.empty()) co_return co_await list();
  if (name.empty()) name = text_of(wish, "name");
  Result<BucketRef> bucket = fail(ErrorCode::kInvalid, "buckets take GET, POST and DELETE");
  if (method == "GET") {
    bucket = co_await objects.buckets().find(name, call_deadline(clock_), Freshness::kNow);
    if (bucket && rest == "conflicts") co_return conflicts(**bucket);
  } else if (method == "POST" && rest == "quota") {
    bucket = co_await change_quota(name, std::move(wish));
  } else if (method == "POST" && rest == "class") {
    bucket = co_await change_class(name, std::move(wish));
  } else if (method == "POST") {
    auto user = co_await find_user(wish);
    if (!user) co_return error_reply(user.error());
    if (rest == "owner") {
      bucket = co_await objects.buckets().give(name, *user, call_deadline(clock_));
    } else if (rest == "grants") {
      Grant grant{flag_of(wish, "read"), flag_of(wish, "write"), flag_of(wish, "owner")};
      bucket = co_await objects.buckets().grant(name, *user, grant, call_deadline(clock_));
    } else if (!valid_bucket_name(name)) {
      co_return error_reply(ErrorCode::kInvalid,
                            "a bucket's name has 3 to 63 of a-z, 0-9, '.' and '-', and begins and "
                            "ends with a letter or digit");
    } else {
      std::string wanted = text_of(wish, "consistency");
      auto consistency = wanted.empty() ? Consistency::kStrong : consistency_named(wanted);
      if (!consistency)
        co_return error_reply(ErrorCode::kInvalid, "a bucket's consistency is strong or available");
      NewBucket wanted_bucket;
      wanted_bucket.name = name, wanted_bucket.owner = *user,
      wanted_bucket.region = sources_.region;
      wanted_bucket.consistency = *consistency;
      if (sources_.closed_buckets) close_settings(wanted_bucket.settings);
      bucket = co_await objects.buckets().create(std::move(wanted_bucket), call_deadline(clock_));
    }
  } else if (method == "DELETE") {
    auto removed = co_await objects.buckets().remove(name, call_deadline(clock_));
    if (!removed) co_return bucket_error(name, removed.error());
    co_return reply(200, Json{{"name", name}});
  }
  if (!bucket) co_return bucket_error(name, bucket.error());
  Json shown = bucket_json(**bucket, sources_.users);
  if (method == "GET" || rest == "quota") {
    if (std::string kept = versions_in_words(**bucket); !kept.empty()) shown["versions"] = kept;
    if (std::string log = log_in_words(**bucket); !log.empty()) shown["log"] = log;
    for (const LifecycleRule& rule : (*bucket)->lifecycle.rules)
      shown["rules"].push_back(in_words(rule));
    SizesRef known = co_await known_sizes(sources_.sizes, call_deadline(clock_));
    tell_bucket(shown, known.get(), **bucket, clock_.wall_now());
  }
  co_return reply(200, shown);
}

}  // namespace covey
