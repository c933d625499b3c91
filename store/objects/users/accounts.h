// Accounts: users, roles, their keys and policies, the keys that objects are encrypted with,
// the targets of events, links and the import. Every node holds all of them in memory
// (store/table).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/async/runtime.h"
#include "features/events/core/targets.h"
#include "features/import/core/import_table.h"
#include "features/replication/core/link_table.h"
#include "store/crypt/encryption_keys.h"
#include "store/iam/iam.h"
#include "store/iam/session_keys.h"
#include "store/objects/users/key_users.h"
#include "store/objects/users/user_policies.h"
#include "store/table/control_store.h"

namespace covey {

class Accounts {
 public:
  // Everything handed in outlives it. Registers its handler with the peers.
  Accounts(Runtime runtime, Kv& kv, Peers& peers, const Topology& topology)
      : clock_(runtime.clock), tables_(runtime, kv, peers, topology) {}

  // `secrets`: the cluster's, the one in use first. Errors: kCorrupt, kIo.
  Status open(const std::vector<std::string>& secrets);
  // While the cluster's secret is rotated: as for open().
  void use_secrets(const std::vector<std::string>& secrets);
  // Those with secrets in them.
  std::vector<SealedTable*> sealed() {
    return {users_.get(),   session_keys_.get(), &encryption_->table(),
            targets_.get(), links_.get(),        imports_.get()};
  }

  // Where all below is stored.
  ControlStore& tables() { return tables_; }
  // REQUIRES for all below: open() has succeeded.
  KeyUsers& users() { return *users_; }
  SessionKeys& session_keys() { return *session_keys_; }
  Iam& iam() { return *iam_; }
  UserPolicies& policies() { return *policies_; }
  EncryptionKeys& encryption() { return *encryption_; }
  EventTargets& targets() { return *targets_; }
  LinkTable& links() { return *links_; }
  ImportTable& imports() { return *imports_; }

 private:
  Clock& clock_;
  ControlStore tables_;
  std::unique_ptr<KeyUsers> users_;
  std::unique_ptr<SessionKeys> session_keys_;
  std::unique_ptr<Iam> iam_;
  std::unique_ptr<EncryptionKeys> encryption_;
  std::unique_ptr<UserPolicies> policies_;
  std::unique_ptr<EventTargets> targets_;
  std::unique_ptr<LinkTable> links_;
  std::unique_ptr<ImportTable> imports_;
};

}  // namespace covey
