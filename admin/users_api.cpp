#include "admin/users_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "admin/quotas.h"
#include "admin/reply.h"
#include "admin/sizes.h"
#include "store/objects/users/key_users.h"

namespace covey {
namespace {

// A fresh key pair, or the one that is imported.
Result<AccessKey> key_from(const Json& json, WallTime now) {
  std::string name = text_of(json, "name");
  if (name.empty() || name.size() > 128)
    return fail(ErrorCode::kInvalid, "give the key a name of 1 to 128 characters: --name alice");
  AccessKey key = KeyUsers::generate(name, now);
  std::string access = text_of(json, "access_key"), secret = text_of(json, "secret_key");
  if (access.empty() != secret.empty())
    return fail(ErrorCode::kInvalid, "an imported key needs both its access key and its secret");
  if (!access.empty()) key.access_key = access, key.secret_key = secret;
  if (std::string user = text_of(json, "new_user_id"); !user.empty()) key.user_id = user;
  key.create_buckets = flag_of(json, "create_buckets", true);
  return key;
}

Json access_key_json(const AccessKey& key, bool with_secret) {
  Json json;
  json["access_key"] = key.access_key;
  if (with_secret) json["secret_key"] = key.secret_key;
  json["name"] = key.display_name;
  json["user_id"] = key.user_id;
  json["create_buckets"] = key.create_buckets;
  json["created_ms"] = key.created.ms;
  return json;
}

// The keys of one user, by id.
std::map<std::string, std::vector<AccessKey>> by_user(std::vector<AccessKey> keys) {
  std::map<std::string, std::vector<AccessKey>> all;
  for (AccessKey& key : keys) all[key.user_id].push_back(std::move(key));
  return all;
}

Json user_json(const std::vector<AccessKey>& keys, const UserPolicies& policies) {
  Json json;
  json["name"] = keys.front().display_name;
  json["user_id"] = keys.front().user_id;
  json["create_buckets"] = std::any_of(keys.begin(), keys.end(),
                                       [](const AccessKey& key) { return key.create_buckets; });
  json["arn"] = user_arn(keys.front().user_id, keys.front().display_name);
  json["policies"] = Json::array();
  const auto named = policies.of(keys.front().user_id);
  if (named)
    for (const auto& [name, policy] : *named) json["policies"].push_back(name);
  json["access_keys"] = Json::array();
  for (const AccessKey& key : keys)
    if (!key.access_key.empty()) json["access_keys"].push_back(key.access_key);
  return json;
}

}  // namespace

Task<HttpResponse> UsersApi::make_key(Json wish) {
  Users& users = sources_.users;
  // Earlier releases ask so for a further key of a user, or for a new one with that id.
  if (std::string either = text_of(wish, "user_id"); !either.empty())
    wish["user"] = wish["new_user_id"] = either;
  auto key = key_from(wish, clock_.wall_now());
  if (!key) co_return error_reply(key.error());
  const std::string wanted = text_of(wish, "user");
  if (!wanted.empty()) {
    auto user = co_await names_.find(wanted, call_deadline(clock_));
    const bool made_now = user.is(ErrorCode::kNotFound) && wanted == key->user_id;
    if (!user && !made_now) co_return error_reply(user.error());
    if (user) key->user_id = std::move(*user);
    // All keys of a user have the same rights.
    for (const AccessKey& other : users.list())
      if (other.user_id == key->user_id) key->create_buckets &= other.create_buckets;
  } else if (users.display_name(key->user_id)) {
    co_return error_reply(ErrorCode::kAlreadyExists,
                          "a user with that id exists: --user gives that user another key");
  }
  AccessKey made = *key;
  auto stored = co_await users.put(std::move(made), call_deadline(clock_));
  if (!stored) co_return error_reply(stored.error());
  co_return reply(200, access_key_json(*key, true));
}

Task<HttpResponse> UsersApi::keys(std::string method, std::string id, Json wish) {
  Users& users = sources_.users;
  if (method == "GET" && id.empty()) {
    Json json = Json::array();
    for (const AccessKey& key : users.list()) json.push_back(access_key_json(key, false));
    co_return reply(200, json);
  }
  if (method == "POST" && id.empty()) co_return co_await make_key(std::move(wish));
  Status sure = co_await users.confirm(call_deadline(clock_));
  if (!sure) co_return error_reply(sure.error());
  auto key = users.find(id);
  if (!key) co_return error_reply(ErrorCode::kNotFound, "there is no key " + id);
  Result<std::vector<std::string>> needed;
  if (!flag_of(wish, "accepted")) needed = co_await needs_key(*key);
  if (!needed) co_return error_reply(needed.error());
  if (method == "GET") {
    Json json = access_key_json(*key, false);
    json["only_key_for"] = *needed;
    co_return reply(200, json);
  }
  if (method == "DELETE") {
    if (!needed->empty())
      co_return error_reply(ErrorCode::kConflict,
                            fmt::format("it is the only key of {}, who owns {}; --yes deletes it",
                                        key->display_name, needed->front()));
    auto removed = co_await users.remove(id, call_deadline(clock_));
    if (!removed) co_return error_reply(removed.error());
    co_return reply(200, access_key_json(*key, false));
  }
  co_return error_reply(ErrorCode::kInvalid, "keys take GET, POST and DELETE");
}

Task<Result<std::vector<std::string>>> UsersApi::needs_key(AccessKey key) {
  std::vector<std::string> needed;
  if (by_user(sources_.users.list())[key.user_id].size() > 1) co_return needed;
  CO_TRY(std::vector<BucketRef> all,
         co_await sources_.objects.buckets().all(call_deadline(clock_)));
  for (const BucketRef& bucket : all)
    if (bucket->owner == key.user_id) needed.push_back(bucket->name);
  co_return needed;
}

Task<HttpResponse> UsersApi::show(std::string only) {
  const SizesRef known = co_await known_sizes(sources_.sizes, call_deadline(clock_));
  Json all = Json::array();
  for (const auto& [id, keys] : by_user(names_.everybody())) {
    if (!only.empty() && id != only) continue;
    all.push_back(user_json(keys, sources_.policies));
    const UserSizes user{id, keys.front().display_name, sources_.quotas.of_user(id)};
    tell_user(all.back(), known.get(), user, clock_.wall_now());
  }
  std::stable_sort(all.begin(), all.end(), [](const Json& a, const Json& b) {
    return text_of(a, "name") < text_of(b, "name");
  });
  if (only.empty()) co_return reply(200, all);
  if (all.empty()) co_return error_reply(ErrorCode::kNotFound, "the user's last key was deleted");
  co_return reply(200, all.front());
}

Task<HttpResponse> UsersApi::users(std::string method, Json wish) {
  const std::string named = text_of(wish, "user");
  if (method == "GET" && named.empty()) co_return co_await show("");
  const bool quota = wish.is_object() && wish.contains("quota");
  if (method != "GET" && (method != "POST" || !(quota || wish.contains("create_buckets"))))
    co_return error_reply(ErrorCode::kInvalid,
                          "GET users, or POST users with user and create_buckets or quota");
  Status sure = co_await sources_.users.confirm(call_deadline(clock_));
  if (!sure) co_return error_reply(sure.error());
  auto id = co_await names_.find(named, call_deadline(clock_));
  if (!id) co_return error_reply(id.error());
  if (quota) {
    Status changed = co_await change_quota(*id, wish["quota"]);
    if (!changed) co_return error_reply(changed.error());
  }
  if (method == "GET" || quota) co_return co_await show(*id);
  std::vector<AccessKey> keys = by_user(sources_.users.list())[*id];
  if (keys.empty())
    co_return error_reply(ErrorCode::kInvalid,
                          "the user has no key yet: covey key create --user " + named);
  for (AccessKey& key : keys) {
    key.create_buckets = flag_of(wish, "create_buckets");
    AccessKey changed = key;
    Status done = co_await sources_.users.change(std::move(changed), call_deadline(clock_));
    if (!done) co_return error_reply(done.error());
  }
  co_return reply(200, user_json(keys, sources_.policies));
}

Task<Status> UsersApi::change_quota(std::string id, Json wish) {
  CO_TRY(Quota quota, changed_quota(sources_.quotas.of_user(id), wish));
  co_return co_await sources_.quotas.set_user(std::move(id), quota, call_deadline(clock_));
}

}  // namespace covey
