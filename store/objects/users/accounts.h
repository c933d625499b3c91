// Accounts: users, roles, their keys and policies, and the keys that objects are encrypted with.
// Every node holds all of them in memory (store/table).
#pragma once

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

class Accounts {
 public:
  // Everything handed in outlives it. Registers its handler with the peers.
  Accounts(Runtime runtime, Scope& scope, Kv& kv, Peers& peers, const Topology& topology)
      : clock_(runtime.clock), tables_(runtime, scope, kv, peers, topology) {}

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
  Iam& iam() { return *iam_; }
  SsoTable& sso() { return *sso_; }
  UserPolicies& policies() { return *policies_; }
  EncryptionKeys& encryption() { return *encryption_; }

  // Removes a user or a group with its policies and links, but not a user's keys. Errors: as
  // ControlTables::put.
  Task<Status> erase(IamKind kind, IamRef row, TimePoint deadline);

 private:
  Clock& clock_;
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
