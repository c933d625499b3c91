// The rules for access keys. A service account is a further key of its user.
#include <algorithm>

#include "proto/protocol.h"
#include "store/objects/users/accounts.h"
#include "store/objects/users/key_terms.h"

namespace covey {
namespace {

constexpr size_t kUserIdBytesMax = 128;
// The inline policy that a new user gets from the first key.
constexpr const char* kGrantPolicy = "key";

// The random part tells a recreated key from its predecessor even if a clock repeats itself.
uint64_t next_secret_version(uint64_t last, WallTime now, Rng& rng) {
  constexpr uint64_t kPerMs = 1'000'000;
  return std::max(last + 1, static_cast<uint64_t>(now.ms) * kPerMs) + rng.below(kPerMs);
}

ControlWrite disabling_row(const AccessKey& key) {
  return {kDisabledKeyTable, disabled_key_row(key), "1", true};
}

}  // namespace

AccessKey Accounts::new_key(const std::string& user_id) const {
  const IamRef user = iam_->find(IamKind::kUser, user_id);
  AccessKey key = KeyUsers::generate(
      user ? user->name() : users_->display_name(user_id).value_or(user_id), clock_.wall_now());
  key.user_id = user_id;
  key.create_buckets = std::ranges::all_of(keys_of(user_id), &AccessKey::create_buckets);
  return key;
}

Status Accounts::check_key(const AccessKey& key) const {
  TRY_STATUS(check_access_key(key.access_key, key.secret_key));
  if (key.user_id.empty() || key.user_id.size() > kUserIdBytesMax)
    return fail(ErrorCode::kInvalid, "a user ID must have 1 to 128 characters");
  if (!needs_limits_level(key) || tables_.has_level(kKeyLimitsLevel)) return {};
  return fail(ErrorCode::kNotImplemented,
              "some nodes are running a release that does not support restricted or disabled "
              "keys; upgrade them, then wait 10 minutes");
}

// Asks the other nodes only for an unknown key, so that a known one is revoked without them.
Task<Status> Accounts::expect_key(std::string access_key, TimePoint deadline) {
  if (!tables_.get(kKeyTable, access_key)) {
    CO_TRY_STATUS(co_await tables_.confirm(deadline));
  }
  if (!tables_.get(kKeyTable, access_key)) co_return key_not_found(access_key);
  co_return Status();
}

Task<Status> Accounts::copy_key(AccessKey key, TimePoint deadline) {
  CO_TRY_STATUS(check_key(key));
  const std::optional<AccessKey> old = users_->find(key.access_key);
  const std::optional<std::string> stored = tables_.get(kKeyTable, key.access_key);
  const bool is_same = old && old->created == key.created;
  key.secret_version = old ? old->secret_version : 0;
  if (tables_.has_level(kAccountsLevel) && (!is_same || old->secret_key != key.secret_key))
    key.secret_version = next_secret_version(key.secret_version, clock_.wall_now(), rng_);
  const bool is_disabled = terms_of(key).disabled;
  const ControlWrite disabling = disabling_row(key);
  const bool enables = !is_disabled && tables_.get(disabling.table, disabling.key);
  if (is_disabled && is_same && !terms_of(*old).disabled && tables_.has_level(kAccountsLevel)) {
    CO_TRY_STATUS(co_await revoke_row(disabling, deadline));
    deadline = extended(deadline);
  }
  CO_TRY_STATUS(co_await tables_.replace(kKeyTable, key.access_key, stored, users_->sealed_row(key),
                                         deadline));
  if (!enables) co_return Status();
  co_return co_await tables_.replace(disabling.table, disabling.key, disabling.value, std::nullopt,
                                     extended(deadline));
}

Task<Status> Accounts::create_key(AccessKey key, TimePoint deadline) {
  CO_TRY_STATUS(check_key(key));
  const std::vector<std::string> parents{row_key_of(key.user_id)};
  CO_TRY_STATUS(co_await tables_.confirm(deadline));
  const bool is_new_user = !users_->display_name(key.user_id);
  // The policies of a user from MinIO are written for MinIO's rules, whichever key signs.
  KeyTerms terms = terms_of(key);
  if (const IamRef user = iam_->find(IamKind::kUser, key.user_id); user && terms.minio_root.empty())
    terms.minio_root = user->minio_root();
  set_terms(key, terms);
  // Older nodes do not know secret versions, and would accept the sessions of the deleted key.
  if (!tables_.has_level(kAccountsLevel) && tables_.has_tombstone(kKeyTable, key.access_key)) {
    CO_TRY_STATUS(co_await end_sessions(key.user_id, deadline));
    deadline = extended(deadline);
  }
  const Status taken =
      fail(ErrorCode::kAlreadyExists, "access key " + key.access_key + " already exists");
  if (tables_.get(kKeyTable, key.access_key)) co_return taken;
  const Status stored = co_await copy_key(key, deadline);
  if (!stored) co_return stored.is(ErrorCode::kConflict) ? taken : stored;
  const ControlWrite written{kKeyTable, key.access_key};
  CO_TRY_STATUS(co_await check_parents(parents, written, deadline));
  // A key's policy only restricts, and a new user has no permissions in the buckets of others.
  if (!is_new_user || terms.policy.empty()) co_return Status();
  const Status granted =
      co_await put_policy(key.user_id, kGrantPolicy, terms.policy, extended(deadline));
  if (granted) co_return granted;
  co_return fail(granted.code(), granted.error().message +
                                     "; delete the incomplete key with: covey key delete " +
                                     key.access_key);
}

Task<Status> Accounts::change_key(AccessKey key, TimePoint deadline) {
  const std::optional<AccessKey> old = users_->find(key.access_key);
  if (!old) co_return key_not_found(key.access_key);
  // Older nodes do not know secret versions. This comes first, because a second attempt would no
  // longer see that the secret has changed.
  if (old->secret_key != key.secret_key && !tables_.has_level(kAccountsLevel)) {
    CO_TRY_STATUS(check_key(key));
    const std::optional<std::string> stored = tables_.get(kKeyTable, key.access_key);
    CO_TRY_STATUS(co_await end_sessions(key.user_id, deadline));
    deadline = extended(deadline);
    if (tables_.get(kKeyTable, key.access_key) != stored) co_return concurrent_change();
  }
  co_return co_await copy_key(std::move(key), deadline);
}

// A row of its own disables the key. Writing the key's row without its lock could bring back an
// old secret, or a deleted key.
Task<Status> Accounts::set_key_disabled(std::string access_key, bool disabled, TimePoint deadline) {
  if (disabled && tables_.has_level(kAccountsLevel)) {
    CO_TRY_STATUS(co_await expect_key(access_key, deadline));
    auto wanted = [this, access_key] {
      const std::optional<AccessKey> key = users_->find(access_key);
      return key ? std::vector{disabling_row(*key)} : std::vector<ControlWrite>();
    };
    CO_TRY_STATUS(co_await revoke(wanted, deadline));
    if (!users_->find(access_key)) co_return key_not_found(access_key);
    co_return Status();
  }
  CO_TRY_STATUS(co_await tables_.confirm(deadline));
  std::optional<AccessKey> key = users_->find(access_key);
  if (!key) co_return key_not_found(access_key);
  KeyTerms terms = terms_of(*key);
  terms.disabled = disabled;
  set_terms(*key, std::move(terms));
  co_return co_await change_key(std::move(*key), deadline);
}

Task<Status> Accounts::delete_copied_key(std::string access_key, TimePoint deadline) {
  return revoke([this, access_key] { return users_->removal_of(access_key); }, deadline);
}

Task<Status> Accounts::delete_key(std::string access_key, TimePoint deadline) {
  CO_TRY_STATUS(co_await expect_key(access_key, deadline));
  const std::optional<AccessKey> key = users_->find(access_key);
  CO_TRY_STATUS(co_await delete_copied_key(access_key, deadline));
  // Otherwise each short-lived user would leave a row behind for good.
  if (!key || users_->display_name(key->user_id) ||
      policies_->document(key->user_id, kGrantPolicy) != terms_of(*key).policy)
    co_return Status();
  co_return co_await tables_.remove(kPolicyTable, policy_row(key->user_id, kGrantPolicy),
                                    extended(deadline));
}

}  // namespace covey
