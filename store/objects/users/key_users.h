// KeyUsers: users and access keys in the control table "keys", which Accounts changes. Secrets are
// sealed at rest under the cluster secret; unsealed ones stay in memory only.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/async/rng.h"
#include "store/crypt/cluster_sealer.h"
#include "store/objects/users/users.h"
#include "store/table/control.h"

namespace covey {

// Whether Covey can have such a key. Errors: kInvalid.
Status check_access_key(std::string_view access_key, std::string_view secret_key);

// The row of kDisabledKeyTable for this key. It does not apply to a later key of the same name.
std::string disabled_key_row(const AccessKey& key);

class KeyUsers : public Users, public SealedTable {
 public:
  // `tables` outlives it. The secrets as for use_secrets(). REQUIRES: sodium_init() was called.
  KeyUsers(ControlTables& tables, const std::vector<std::string>& cluster_secrets);

  std::optional<AccessKey> find(std::string_view access_key) const override;
  std::optional<std::string> display_name(std::string_view user_id) const override;
  std::vector<AccessKey> list() const override;
  Task<Status> confirm(TimePoint deadline) override { return tables_.confirm(deadline); }

  // Sorted by access key.
  std::vector<AccessKey> keys_of(std::string_view user_id) const;
  // The oldest key of each user, which has the user's name. Valid until the next change.
  std::vector<const AccessKey*> first_keys() const;

  std::string sealed_row(const AccessKey& key) const;
  // The writes that delete a key.
  std::vector<ControlWrite> removal_of(const std::string& access_key) const;

  void use_secrets(const std::vector<std::string>& cluster_secrets) final;
  size_t to_reseal() const override { return to_reseal_.size(); }
  Task<Status> reseal(TimePoint deadline) override;

  // How those are called who have no key: users without one, and roles.
  void name_others(std::function<std::optional<std::string>(std::string_view id)> name_of) {
    name_of_other_ = std::move(name_of);
  }

  // A fresh key pair for `display_name`, not stored yet.
  static AccessKey generate(std::string display_name, WallTime now);

 private:
  void reload(std::string_view access_key);
  struct Unsealed {
    AccessKey key;
    bool under_other = false;
  };
  std::optional<Unsealed> unseal(std::string_view access_key, std::string_view row) const;

  ControlTables& tables_;
  ClusterSealer sealer_;
  std::unordered_map<std::string, AccessKey> keys_;
  // By user ID, then by age. It points into keys_.
  std::map<std::string, std::map<std::pair<int64_t, std::string_view>, const AccessKey*>,
           std::less<>>
      by_user_;
  std::set<std::string> to_reseal_;
  std::function<std::optional<std::string>(std::string_view id)> name_of_other_;
};

}  // namespace covey
