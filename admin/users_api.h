// UsersApi: /v1/keys and /v1/users: access keys, and what their users may do and store.
#pragma once

#include <string>
#include <vector>

#include "admin/registry.h"
#include "admin/user_names.h"
#include "store/objects/objects.h"
#include "store/objects/quotas/quotas.h"
#include "store/objects/users/user_policies.h"

namespace covey {

class UsersApi {
 public:
  struct Sources {
    Users& users;
    const UserPolicies& policies;
    ObjectStore& objects;
    SizeBook& sizes;
    Quotas& quotas;
  };
  // Everything outlives it.
  UsersApi(AdminRegistry& admin, const Clock& clock, UserNames& names, Sources sources);

 private:
  std::vector<api::Key> list_keys() const;
  Task<Result<api::KeyPair>> create_key(api::NewKey request);
  Task<Result<api::KeyDetails>> show_key(api::KeyRequest request);
  Task<Result<api::Key>> delete_key(api::KeyRequest request);
  // One user by id, or everybody where `only` is empty.
  Task<Result<std::vector<api::User>>> list_users(std::string only);
  Task<Result<api::User>> show_user(api::ByUser request);
  Task<Result<api::User>> change_user(api::UserChange request);
  Task<Result<std::string>> find_user(std::string name);

  const Clock& clock_;
  UserNames& names_;
  Sources sources_;
};

}  // namespace covey
