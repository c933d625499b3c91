// UsersApi: /v1/keys and /v1/users: access keys, and what their users may do and store.
#pragma once

#include "admin/core.h"
#include "store/objects/quotas/quotas.h"

namespace covey {

class UsersApi {
 public:
  // Everything outlives it.
  UsersApi(AdminRegistry& admin, const AdminCore& core, SizeBook& sizes, Quotas& quotas);

 private:
  std::vector<api::Key> list_keys() const;
  api::Key describe_key(const AccessKey& key) const;
  Result<api::Key> describe_named(const std::string& access_key) const;
  Task<Result<api::KeyPair>> create_key(api::NewKey request);
  Task<Result<api::KeyDetails>> show_key(api::KeyRequest request);
  Task<Result<api::Key>> change_key(api::KeyChange request);
  Task<Result<api::Key>> delete_key(api::KeyRequest request);
  // One user by id, or everybody where `only` is empty.
  Task<Result<std::vector<api::User>>> list_users(std::string only);
  Task<Result<api::User>> show_user(api::ByUser request);
  Task<Result<api::User>> change_user(api::UserChange request);
  Task<Result<api::User>> disable_user(api::UserState request);
  Task<Result<std::string>> find_user(std::string name);
  std::vector<Problem> problems() const;

  const AdminCore core_;
  SizeBook& sizes_;
  Quotas& quotas_;
  Users& users_ = core_.accounts.users();
};

}  // namespace covey
