#include "admin/users_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "admin/key_policy.h"
#include "admin/sizes.h"
#include "proto/protocol.h"
#include "s3gw/http/header_text.h"
#include "store/objects/users/key_terms.h"
#include "store/objects/users/key_users.h"

namespace covey {
namespace {

constexpr int64_t kValidMsMax = 1000 * 365 * int64_t{86'400'000};

// A fresh key pair, or the one that is imported.
Result<AccessKey> key_from(const api::NewKey& request, WallTime now) {
  if (request.name.empty() || request.name.size() > 128)
    return fail(ErrorCode::kInvalid,
                "a key needs a name of 1 to 128 characters, for example --name alice");
  AccessKey key = KeyUsers::generate(request.name, now);
  if (request.access_key.empty() != request.secret_key.empty())
    return fail(ErrorCode::kInvalid,
                "importing a key requires both the access key and the secret key");
  if (!request.access_key.empty())
    key.access_key = request.access_key, key.secret_key = request.secret_key;
  if (!request.new_user_id.empty()) key.user_id = request.new_user_id;
  key.create_buckets = request.create_buckets.value_or(true);
  return key;
}

Result<KeyTerms> terms_from(const api::NewKey& request, WallTime now) {
  KeyTerms terms{.ends = {request.expires_ms}, .description = request.description};
  if (request.valid_ms != 0) terms.ends = {now.ms + std::min(request.valid_ms, kValidMsMax)};
  if (terms.has_expired(now))
    return fail(ErrorCode::kInvalid, "the expiration time is in the past");
  if (terms.description.size() > kKeyDescriptionBytesMax ||
      std::ranges::any_of(terms.description, is_control))
    return fail(ErrorCode::kInvalid,
                "a key's description must be a single line of at most 256 bytes");
  if (request.policy.empty() && request.buckets.empty()) return terms;
  TRY(terms.policy,
      key_policy(request.policy.empty() ? "readwrite" : request.policy, request.buckets));
  return terms;
}

// The keys of one user, by id.
std::map<std::string, std::vector<AccessKey>> by_user(std::vector<AccessKey> keys) {
  std::map<std::string, std::vector<AccessKey>> all;
  for (AccessKey& key : keys) all[key.user_id].push_back(std::move(key));
  return all;
}

api::User describe_user(const std::vector<AccessKey>& keys, const UserPolicies& policies) {
  api::User user{.name = keys.front().display_name, .user_id = keys.front().user_id};
  user.create_buckets = std::ranges::any_of(keys, &AccessKey::create_buckets);
  user.disabled = is_disabled(policies.own(user.user_id).get());
  user.arn = user_arn(user.user_id, user.name);
  if (const auto named = policies.of(user.user_id))
    for (const auto& [name, policy] : *named) user.policies.push_back(name);
  for (const AccessKey& key : keys)
    if (!key.access_key.empty()) user.access_keys.push_back(key.access_key);
  return user;
}

}  // namespace

UsersApi::UsersApi(AdminRegistry& admin, const AdminCore& core, SizeBook& sizes, Quotas& quotas)
    : core_(core), sizes_(sizes), quotas_(quotas) {
  admin.on(api::kListKeys, &UsersApi::list_keys, this);
  admin.on(api::kCreateKey, &UsersApi::create_key, this);
  admin.on(api::kGetKey, &UsersApi::show_key, this);
  admin.on(api::kChangeKey, &UsersApi::change_key, this);
  admin.on(api::kDisableUser, &UsersApi::disable_user, this);
  admin.on(api::kDeleteKey, &UsersApi::delete_key, this);
  admin.on(api::kListUsers, &UsersApi::list_users, this, "");
  admin.on(api::kGetUser, &UsersApi::show_user, this);
  admin.on(api::kChangeUser, &UsersApi::change_user, this);
  admin.problems.emplace_back([this] { return problems(); });
}

std::vector<Problem> UsersApi::problems() const {
  if (!sizes_.latest()) return {};
  std::vector<UserSizes> limited;
  for (const auto& [id, quota] : quotas_.users())
    limited.push_back({id, users_.display_name(id).value_or(id), quota});
  return quota_problems(*sizes_.latest(), limited);
}

api::Key UsersApi::describe_key(const AccessKey& key) const {
  const KeyTerms terms = terms_of(key);
  const char* state = "active";
  if (is_disabled(core_.accounts.policies().of(key.user_id).get())) state = "user-disabled";
  if (terms.has_expired(core_.clock.wall_now())) state = "expired";
  if (terms.disabled) state = "disabled";
  return {key.access_key,
          {key.display_name, key.user_id, key.create_buckets, key.created.ms},
          {state, terms.ends.ms, terms.policy, terms.label, terms.description}};
}

Result<api::Key> UsersApi::describe_named(const std::string& access_key) const {
  const std::optional<AccessKey> key = users_.find(access_key);
  if (!key) return key_not_found(access_key);
  return describe_key(*key);
}

std::vector<api::Key> UsersApi::list_keys() const {
  std::vector<api::Key> all;
  for (const AccessKey& key : users_.list()) all.push_back(describe_key(key));
  return all;
}

Task<Result<api::KeyPair>> UsersApi::create_key(api::NewKey request) {
  // Earlier releases ask so for a further key of a user, or for a new one with that id.
  if (!request.user_id.empty()) request.user = request.new_user_id = request.user_id;
  if (request.name.empty() && !request.user.empty()) {
    CO_TRY(const std::string id, co_await core_.names.find(request.user, core_.soon()));
    request.name = core_.names.name_of(id);
  }
  CO_TRY(AccessKey key, key_from(request, core_.clock.wall_now()));
  CO_TRY(const KeyTerms terms, terms_from(request, core_.clock.wall_now()));
  set_terms(key, terms);
  if (!request.user.empty()) {
    auto user = co_await core_.names.find(request.user, core_.soon());
    const bool made_now = user.is(ErrorCode::kNotFound) && request.user == key.user_id;
    if (!made_now) {
      CO_TRY(key.user_id, std::move(user));
    }
    key.create_buckets &= core_.accounts.new_key(key.user_id).create_buckets;
  } else if (users_.display_name(key.user_id)) {
    co_return fail(ErrorCode::kAlreadyExists,
                   "a user with this ID already exists; use --user to add a key to that user");
  }
  CO_TRY_STATUS(co_await core_.accounts.create_key(key, core_.soon()));
  const api::Key shown = describe_key(key);
  co_return api::KeyPair{key.access_key, key.secret_key, shown.owner, shown.limits};
}

Task<Result<api::KeyDetails>> UsersApi::show_key(api::KeyRequest request) {
  CO_TRY_STATUS(co_await users_.confirm(core_.soon()));
  CO_TRY(const api::Key key, describe_named(request.access_key));
  api::KeyDetails shown{key};
  if (request.accepted || core_.accounts.keys_of(key.owner.user_id).size() > 1) co_return shown;
  CO_TRY(const auto buckets, co_await core_.buckets.all(core_.soon()));
  for (const BucketRef& bucket : buckets)
    if (bucket->owner == shown.key.owner.user_id) shown.only_key_for.push_back(bucket->name);
  co_return shown;
}

Task<Result<api::Key>> UsersApi::change_key(api::KeyChange request) {
  CO_TRY_STATUS(
      co_await core_.accounts.set_key_disabled(request.access_key, request.disabled, core_.soon()));
  co_return describe_named(request.access_key);
}

Task<Result<api::Key>> UsersApi::delete_key(api::KeyRequest request) {
  // With --yes, a known key is deleted without a majority.
  if (!request.accepted || !users_.find(request.access_key)) {
    CO_TRY(const api::KeyDetails shown, co_await show_key(request));
    if (!shown.only_key_for.empty())
      co_return fail(
          ErrorCode::kConflict,
          fmt::format(
              "this is the only key of user {}, who owns bucket {}; use --yes to delete it anyway",
              shown.key.owner.name, shown.only_key_for.front()));
  }
  CO_TRY(const api::Key key, describe_named(request.access_key));
  CO_TRY_STATUS(co_await core_.accounts.delete_key(request.access_key, core_.soon()));
  co_return key;
}

Task<Result<std::vector<api::User>>> UsersApi::list_users(std::string only) {
  const SizesRef known = co_await known_sizes(sizes_, core_.soon());
  std::vector<api::User> all;
  for (const auto& [id, keys] : by_user(core_.names.everybody())) {
    if (!only.empty() && id != only) continue;
    all.push_back(describe_user(keys, core_.accounts.policies()));
    const UserSizes user{id, keys.front().display_name, quotas_.of_user(id)};
    tell_user(all.back(), known.get(), user, core_.clock.wall_now());
  }
  if (all.empty() && !only.empty())
    co_return fail(ErrorCode::kNotFound, "the user's last key was deleted");
  std::ranges::stable_sort(all, {}, &api::User::name);
  co_return all;
}

Task<Result<std::string>> UsersApi::find_user(std::string name) {
  CO_TRY_STATUS(co_await users_.confirm(core_.soon()));
  co_return co_await core_.names.find(std::move(name), core_.soon());
}

Task<Result<api::User>> UsersApi::show_user(api::ByUser request) {
  CO_TRY(const std::string id, co_await find_user(request.user));
  CO_TRY(const auto found, co_await list_users(id));
  co_return found.front();
}

Task<Result<api::User>> UsersApi::disable_user(api::UserState request) {
  CO_TRY_STATUS(check_level(core_.topology, kPolicyLevel, "policies"));
  CO_TRY(const std::string id, co_await core_.names.find(request.user, core_.soon()));
  CO_TRY_STATUS(co_await core_.accounts.set_disabled(id, request.disabled, core_.soon()));
  CO_TRY(const auto found, co_await list_users(id));
  co_return found.front();
}

Task<Result<api::User>> UsersApi::change_user(api::UserChange request) {
  if (!request.quota && !request.create_buckets)
    co_return fail(ErrorCode::kInvalid, "specify create_buckets or quota");
  CO_TRY(const std::string id, co_await find_user(request.user));
  if (request.quota) {
    CO_TRY(const Quota quota, changed_quota(quotas_.of_user(id), *request.quota));
    CO_TRY_STATUS(co_await quotas_.set_user(id, quota, core_.soon()));
    CO_TRY(const auto found, co_await list_users(id));
    co_return found.front();
  }
  std::vector<AccessKey> keys = core_.accounts.keys_of(id);
  if (keys.empty())
    co_return fail(
        ErrorCode::kInvalid,
        "the user has no access key; create one with: covey key create --user " + request.user);
  for (AccessKey& key : keys) {
    key = users_.find(key.access_key).value_or(key);  // it may have changed during this loop
    key.create_buckets = *request.create_buckets;
    CO_TRY_STATUS(co_await core_.accounts.change_key(key, core_.soon()));
  }
  co_return describe_user(keys, core_.accounts.policies());
}

}  // namespace covey
