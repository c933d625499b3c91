// PoliciesApi: /v1/policies and /v1/access: policies of users, and why somebody may do something or
// not.
#pragma once

#include "admin/core.h"
#include "store/objects/objects.h"

namespace covey {

class PoliciesApi {
 public:
  // Everything outlives it.
  PoliciesApi(AdminRegistry& admin, const AdminCore& core, ObjectStore& objects);

 private:
  Task<Result<api::PolicyList>> list(api::PolicyRequest request);
  Task<Result<api::PolicyDocument>> get(api::PolicyRequest request);
  Task<Result<api::PolicyList>> put(api::PolicyRequest request);
  Task<Result<api::PolicyList>> remove(api::PolicyRequest request);
  Task<Result<api::AccessDecision>> explain(api::AccessQuestion request);
  api::PolicyList policies_of(const std::string& user) const;

  const AdminCore core_;
  ObjectStore& objects_;
  Users& users_ = core_.accounts.users();
  const UserPolicies& policies_ = core_.accounts.policies();
};

}  // namespace covey
