// SsoApi: /v1/sso: which OpenID Connect provider signs people in to the console, and which policies
// its groups get.
#pragma once

#include "admin/core.h"

namespace covey {

// All but the groups. Errors: kInvalid; Error::detail names the field.
Status check_sso(const rows::SsoRow& row);
// With the defaults.
std::string sso_claim(const rows::SsoRow& row);
std::string sso_scopes(const rows::SsoRow& row);

class SsoApi {
 public:
  SsoApi(AdminRegistry& admin, const AdminCore& core);

 private:
  Task<Result<api::Sso>> get();
  Task<Result<api::Sso>> set(api::SsoChange request);
  Task<Result<api::Sso>> remove();
  Status set_groups(rows::SsoRow& row, const std::vector<api::SsoGroup>& groups) const;
  Task<Status> make_role();
  Task<Status> end_sessions();

  const AdminCore core_;
  SsoTable& table_ = core_.accounts.sso();
};

}  // namespace covey
