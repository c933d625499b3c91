// covey link accept: the buckets that another cluster fills, and the key with which it may.
#include <fmt/format.h>

#include <set>

#include "features/replication/admin/link_request.h"
#include "features/replication/admin/links_api.h"
#include "report/json.h"
#include "s3gw/ops/new_bucket.h"
#include "store/objects/users/key_users.h"

namespace covey {

// What the other cluster may do here. Its policy is the only record of that.
struct AcceptedSender {
  std::set<std::string> buckets;
  bool users = false;
};

namespace {

constexpr const char* kLinkPolicy = "link";  // a user with this policy was made by accept()
constexpr std::string_view kBucketArn = "arn:aws:s3:::";
constexpr uint64_t kKeepRemovedMsMax = 3650ull * 24 * 3600 * 1000;

AcceptedSender accepted_by(const std::string& policy) {
  AcceptedSender accepted;
  for (const Json& statement : part_of(parse_json(policy), "Statement")) {
    accepted.users |= text_of(statement, "Sid") == "Users";
    if (text_of(statement, "Sid") != "Buckets") continue;
    for (const Json& arn : part_of(statement, "Resource"))
      if (arn.is_string() && arn.get<std::string>().starts_with(kBucketArn))
        accepted.buckets.insert(arn.get<std::string>().substr(kBucketArn.size()));
  }
  return accepted;
}

std::string policy_for(const AcceptedSender& accepted) {
  Json statements = Json::array(), buckets = Json::array(), objects = Json::array();
  auto allow = [&statements](const char* sid, Json actions, Json resources) {
    statements.push_back({{"Sid", sid},
                          {"Effect", "Allow"},
                          {"Action", std::move(actions)},
                          {"Resource", std::move(resources)}});
  };
  for (const std::string& bucket : accepted.buckets) {
    buckets.push_back(std::string(kBucketArn) + bucket);
    objects.push_back(std::string(kBucketArn) + bucket + "/*");
  }
  if (!buckets.empty()) {
    allow("Buckets", "s3:ListBucketVersions", buckets);
    allow("Objects", Json::array({"s3:ReplicateObject", "s3:ReplicateDelete"}), objects);
  }
  if (accepted.users) allow("Users", "covey:ReplicateUsers", "*");
  return dump({{"Version", "2012-10-17"}, {"Statement", std::move(statements)}});
}

// The key of an earlier accept(), or a new one that is not stored yet and has its secret.
Result<AccessKey> sender_key(const std::string& name, const LinksApi::Sources& sources) {
  if (!is_row_name(name))
    return fail(ErrorCode::kInvalid,
                "a link name must consist of 1 to 64 letters, digits, '-' or '_'");
  const std::string user = "link-" + name;
  std::optional<AccessKey> newest;
  for (const AccessKey& key : sources.names.everybody()) {
    if (key.display_name != user) continue;
    if (!sources.accounts.policies().document(key.user_id, kLinkPolicy))
      return fail(
          ErrorCode::kAlreadyExists,
          "user " + user + " already exists and is not a replication user; choose another name");
    if (!newest || newest->created < key.created) newest = key;
  }
  if (newest) return newest->secret_key.clear(), *newest;
  AccessKey key = KeyUsers::generate(user, sources.clock.wall_now());
  key.create_buckets = false;
  return key;
}

// The buckets that the command names, or else those that were accepted before.
Result<std::vector<std::string>> accepted_now(const api::LinkAcceptRequest& request,
                                              AcceptedSender& accepted) {
  TRY(const auto pairs, bucket_pairs(request.buckets));
  std::vector<std::string> names;
  for (const NamedBucket& pair : pairs) {
    if (!pair.there.empty())
      return fail(
          ErrorCode::kInvalid,
          "--bucket accepts only a bucket name; the HERE=THERE form applies to `covey link add`");
    names.push_back(pair.here);
  }
  if (names.empty()) names.assign(accepted.buckets.begin(), accepted.buckets.end());
  accepted.buckets.insert(names.begin(), names.end());
  accepted.users = request.users.value_or(accepted.users);
  if (accepted.buckets.empty() && !accepted.users)
    return fail(ErrorCode::kInvalid,
                "specify the bucket that the source cluster may replicate to with --bucket NAME");
  if (request.keep_removed_ms.value_or(0) > kKeepRemovedMsMax)
    return fail(ErrorCode::kInvalid, "--keep-removed must be at most 3650d");
  return names;
}

}  // namespace

// Never the link's user: that key would own what it sends, and nobody here could read it.
Task<Result<std::string>> LinksApi::owner_for_new_buckets(std::string named) {
  if (!named.empty()) {
    CO_TRY(std::string id, co_await sources_.names.find(named, sources_.soon()));
    if (!sources_.accounts.policies().document(id, kLinkPolicy)) co_return id;
    co_return fail(ErrorCode::kInvalid,
                   named + " is a replication user; specify a different --owner");
  }
  std::set<std::string> ids;
  for (const AccessKey& key : sources_.names.everybody())
    if (!sources_.accounts.policies().document(key.user_id, kLinkPolicy)) ids.insert(key.user_id);
  if (ids.size() == 1) co_return *ids.begin();
  co_return fail(
      ErrorCode::kInvalid,
      ids.empty() ? "a new bucket needs an owner; create one with `covey key create --name NAME`"
                  : "specify the owner of the new bucket with --owner USER; see `covey user list`");
}

// Null `bucket`: it is missing.
Task<Result<api::LinkAcceptedBucket>> LinksApi::ready_bucket(
    std::string name, BucketRef bucket, std::string owner, const api::LinkAcceptRequest& request) {
  std::map<std::string, std::string> settings;
  if (!bucket || bucket->versioning != Versioning::kEnabled)
    settings["versioning"] = versioning_name(Versioning::kEnabled);
  if (request.lock && !(bucket && bucket->lock.enabled))
    settings["object-lock"] = to_string(BucketLock{.enabled = true});
  const uint64_t keep_ms = request.keep_removed_ms.value_or(0);
  if (keep_ms > 0) settings[kKeepRemovedSetting] = std::to_string(keep_ms);

  const bool made = !bucket;
  if (made) {
    NewBucket wanted;
    wanted.name = name, wanted.owner = std::move(owner), wanted.region = sources_.config.region;
    wanted.settings = std::exchange(settings, {});
    if (sources_.config.new_buckets == "closed") close_settings(wanted.settings);
    CO_TRY(bucket, co_await sources_.buckets.create(std::move(wanted), sources_.soon()));
  }
  for (const auto& setting : settings) {
    CO_TRY(bucket,
           co_await sources_.buckets.set(name, setting.first, setting.second, sources_.soon()));
  }
  if (request.keep_removed_ms == 0U && bucket->keep_removed.count() > 0) {
    CO_TRY(bucket,
           co_await sources_.buckets.set(name, kKeepRemovedSetting, std::nullopt, sources_.soon()));
  }
  co_return api::LinkAcceptedBucket{name, made, sources_.names.name_of(bucket->owner),
                                    bucket->lock.enabled, ms_of(bucket->keep_removed)};
}

Task<Result<api::LinkAccepted>> LinksApi::accept(api::LinkAcceptRequest request) {
  CO_TRY_STATUS(check_level(sources_.topology, kLinkLevel, "links"));
  CO_TRY_STATUS(co_await sources_.accounts.users().confirm(sources_.soon()));
  CO_TRY(const AccessKey key, sender_key(request.name, sources_));
  AcceptedSender accepted =
      accepted_by(sources_.accounts.policies().document(key.user_id, kLinkPolicy).value_or(""));
  CO_TRY(const auto names, accepted_now(request, accepted));

  std::map<std::string, BucketRef> buckets;
  std::string owner;
  std::vector<std::string> unversioned;
  for (const std::string& name : names) {
    const auto bucket = co_await find_bucket(name);
    if (!bucket && !bucket.is(ErrorCode::kNoSuchBucket)) co_return std::unexpected(bucket.error());
    // A bucket that was deleted is made again only if the command names it.
    if (!bucket && request.buckets.empty()) {
      accepted.buckets.erase(name);
      continue;
    }
    if (!bucket && owner.empty()) {
      CO_TRY(owner, co_await owner_for_new_buckets(request.owner));
    }
    if (bucket && (*bucket)->consistency != Consistency::kStrong)
      co_return fail(ErrorCode::kInvalid, "bucket " + name +
                                              " cannot be replicated: its consistency is "
                                              "`available`, but replication requires `strong`");
    if (bucket && (*bucket)->versioning != Versioning::kEnabled) unversioned.push_back(name);
    buckets[name] = bucket ? *bucket : nullptr;
  }
  if (accepted.buckets.empty() && !accepted.users)
    co_return fail(ErrorCode::kInvalid,
                   "the link's buckets no longer exist; specify one with --bucket");
  api::LinkAccepted answer{request.name};
  if (!unversioned.empty() && !request.versions) {
    answer.needs_versions = std::move(unversioned);
    co_return answer;
  }

  api::LinkGrant& grant = answer.grant.emplace();
  for (const auto& named : buckets) {
    auto ready = co_await ready_bucket(named.first, named.second, owner, request);
    if (!ready) co_return std::unexpected(of_bucket(named.first, ready.error()));
    grant.buckets.push_back(std::move(*ready));
  }
  // The policy comes first: a key without it would have the rights of any user.
  CO_TRY_STATUS(co_await sources_.accounts.put_policy(key.user_id, kLinkPolicy,
                                                      policy_for(accepted), sources_.soon()));
  if (!key.secret_key.empty()) {
    CO_TRY_STATUS(co_await sources_.accounts.create_key(key, sources_.soon()));
    grant.secret_key = key.secret_key;
  }
  grant.access_key = key.access_key, grant.user = key.display_name;
  grant.accepted.assign(accepted.buckets.begin(), accepted.buckets.end());
  grant.users = accepted.users;
  grant.region = sources_.config.region;
  grant.versions_enabled = std::move(unversioned);
  co_return answer;
}

}  // namespace covey
