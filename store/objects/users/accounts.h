// Accounts: the one service that changes users, keys, groups, roles and policies, and owns their
// rules (docs/internals/adr/0037-accounts.md). Front ends only translate requests and errors.
// Every node holds all accounts in memory (store/table), as well as the encryption keys.
//
// A *change* needs a majority, and fails with kConflict if its row is modified meanwhile. A
// *revocation* takes effect on this node at once, and wins over concurrent changes. If it returns
// kUnavailable, it is in force here and spreads later. Both may fail as ControlTables::replace
// does.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/async/runtime.h"
#include "store/crypt/encryption_keys.h"
#include "store/iam/iam.h"
#include "store/iam/session_keys.h"
#include "store/iam/sso_table.h"
#include "store/objects/users/key_users.h"
#include "store/objects/users/user_policies.h"
#include "store/table/control_store.h"

namespace covey {

class Buckets;

// Which names of other users a new user may not have.
enum class NameClash : uint8_t {
  kIgnoringCase,  // as at AWS
  kExact,         // as in MinIO, where the root has no name
  kNone,          // the caller tells users apart by their IDs
};

// What deleting a user, group or role does if it still has keys, policies or memberships.
enum class Belongings : uint8_t { kRefuse, kDelete };

class Accounts {
 public:
  // Everything handed in outlives it. Registers its handler with the peers.
  Accounts(Runtime runtime, Scope& scope, Kv& kv, Peers& peers, const Topology& topology)
      : clock_(runtime.clock), rng_(runtime.rng), tables_(runtime, scope, kv, peers, topology) {}

  // `secrets`: the cluster's, the one in use first. Errors: kCorrupt, kIo.
  Status open(const std::vector<std::string>& secrets);
  // While the cluster's secret is rotated: as for open().
  void use_secrets(const std::vector<std::string>& secrets);
  // The tables with secrets in them. Features add theirs, which live as long as it is used.
  std::vector<SealedTable*>& sealed() { return sealed_; }

  // Where all below is stored.
  ControlStore& tables() { return tables_; }
  // REQUIRES for all below: open() has succeeded.
  KeyUsers& users() { return *users_; }
  SessionKeys& session_keys() { return *session_keys_; }
  const Iam& iam() const { return *iam_; }
  SsoTable& sso() { return *sso_; }
  const UserPolicies& policies() const { return *policies_; }
  EncryptionKeys& encryption() { return *encryption_; }

  // ---- access keys, including service accounts (account_keys.cpp)

  std::vector<AccessKey> keys_of(std::string_view user_id) const {
    return users_->keys_of(user_id);
  }
  // A generated key for an existing user, not stored yet. It has that user's name and permissions.
  AccessKey new_key(const std::string& user_id) const;
  // A change. If the key's user is new, the user is granted the key's policy. Errors: kInvalid,
  // kAlreadyExists, kNotFound (the user was deleted meanwhile), kNotImplemented (old nodes).
  Task<Status> create_key(AccessKey key, TimePoint deadline);
  // A change. A new secret ends the sessions that were requested with the old one.
  // REQUIRES: `key` is an edited result of users().find(), with no suspension since.
  // Errors: kInvalid, kNotFound, kNotImplemented.
  Task<Status> change_key(AccessKey key, TimePoint deadline);
  // Disabling is a revocation, enabling a change. Errors: kNotFound, kNotImplemented.
  Task<Status> set_key_disabled(std::string access_key, bool disabled, TimePoint deadline);
  // A revocation. A user without an IAM row ends with the last key, and loses the policy that
  // create_key() has granted. Errors: kNotFound.
  Task<Status> delete_key(std::string access_key, TimePoint deadline);

  // ---- users, groups, roles, managed policies and identity providers (account_entities.cpp)

  // Including those who have only keys, sorted by name.
  std::vector<rows::IamRow> all_users() const;
  // A row with a random ID, not stored yet. Users and roles are accounts of their own; the other
  // kinds belong to `account`.
  rows::IamRow new_entity(IamKind kind, std::string name, std::string account = {}) const;
  // A change. Errors: kAlreadyExists.
  Task<Status> create(IamKind kind, rows::IamRow row, TimePoint deadline,
                      NameClash clash = NameClash::kIgnoringCase);
  // A change. REQUIRES: the caller has not suspended since it read the row. Errors: kNotFound.
  Task<Status> change(IamKind kind, rows::IamRow row, TimePoint deadline);
  // change() of a user or a group that also gives it another name. Errors: also kAlreadyExists.
  Task<Status> rename(IamKind kind, rows::IamRow row, std::string name, TimePoint deadline);
  // Wins over concurrent changes, but its checks need a majority. Errors: kPreconditionFailed (it
  // owns a bucket, has members, is attached, or has belongings).
  Task<Status> remove(IamKind kind, rows::IamRow row, Belongings belongings, Buckets& buckets,
                      TimePoint deadline);

  // ---- permissions of the user, group or role `id` (account_permissions.cpp)

  // Attaches the managed policy, or joins the group, `to`. Errors: kNotFound.
  Task<Status> link(Iam::Link link, std::string id, std::string to, TimePoint deadline);
  // A revocation.
  Task<Status> unlink(Iam::Link link, std::string id, std::string to, TimePoint deadline);
  // Creates or replaces an inline policy. Errors: kInvalid, kNotFound.
  Task<Status> put_policy(std::string id, std::string name, std::string document,
                          TimePoint deadline);
  // A revocation, unless the policy is one itself. Errors: kNotFound.
  Task<Status> remove_policy(std::string id, std::string name, TimePoint deadline);
  // Disabling is a revocation, enabling a change. Errors: kInvalid (a role).
  Task<Status> set_disabled(std::string id, bool disabled, TimePoint deadline);
  // A revocation of all sessions so far, including those of the next second.
  Task<Status> end_sessions(std::string id, TimePoint deadline);

  // ---- for imports and user replication, which bring all rows of an account themselves

  // Like create_key() or change_key(), but writes no other row. REQUIRES: as change_key().
  Task<Status> copy_key(AccessKey key, TimePoint deadline);
  // Like delete_key(), but removes no policy.
  Task<Status> delete_copied_key(std::string access_key, TimePoint deadline);
  // A change of any other row of an account, which the caller has read as `expected`.
  Task<Status> copy_row(ControlWrite write, std::optional<std::string> expected,
                        TimePoint deadline);

 private:
  // The deadline of a further step. The last one may have used all the time waiting for a silent
  // node.
  TimePoint extended(TimePoint deadline) const;
  // `wanted` returns the rows as they must be, and is called again once this node is up to date.
  Task<Status> revoke(std::function<std::vector<ControlWrite>()> wanted, TimePoint deadline);
  Task<Status> revoke_row(ControlWrite write, TimePoint deadline);
  // Stores a permission so that it loses against a concurrent removal. REQUIRES: a confirm().
  Task<Status> grant(ControlWrite write, TimePoint deadline);
  Task<void> await_old_changes(std::vector<ControlWrite> writes, TimePoint deadline);
  // The key of the IAM row with this ID; empty: there is none.
  std::string row_key_of(std::string_view id) const;
  // After `written` was stored: removes it again if one of these IAM rows was deleted meanwhile.
  Task<Status> check_parents(std::vector<std::string> parents, ControlWrite written,
                             TimePoint deadline);

  Status check_key(const AccessKey& key) const;
  Task<Status> expect_key(std::string access_key, TimePoint deadline);
  ControlGuard name_guard(const rows::IamRow& user, NameClash clash) const;
  Task<Status> rename_user(rows::IamRow row, std::string old_name, TimePoint deadline);
  Task<Status> rename_keys(std::string user_id, std::string name, TimePoint deadline);
  Task<Status> rename_group(rows::IamRow row, std::string old_name, TimePoint deadline);
  std::vector<std::string> users_of(IamKind kind, const rows::IamRow& row) const;
  std::vector<ControlWrite> belongings_of(const std::string& id) const;

  Clock& clock_;
  Rng& rng_;
  ControlStore tables_;
  std::unique_ptr<KeyUsers> users_;
  std::unique_ptr<SessionKeys> session_keys_;
  std::unique_ptr<Iam> iam_;
  std::unique_ptr<SsoTable> sso_;
  std::unique_ptr<EncryptionKeys> encryption_;
  std::unique_ptr<UserPolicies> policies_;
  std::vector<SealedTable*> sealed_;
};

}  // namespace covey
