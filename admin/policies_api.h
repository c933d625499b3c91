// PoliciesApi: /v1/policies and /v1/access: policies of users, and why somebody may do something or
// not.
#pragma once

#include <string>

#include "admin/registry.h"
#include "admin/user_names.h"
#include "gossip/ring/topology.h"
#include "store/objects/objects.h"
#include "store/objects/users/user_policies.h"

namespace covey {

class PoliciesApi {
 public:
  struct Sources {
    UserPolicies& policies;
    Users& users;
    ObjectStore& objects;
    const Topology& topology;
  };
  // Everything outlives it.
  PoliciesApi(AdminRegistry& admin, const Clock& clock, UserNames& names, Sources sources);

 private:
  Task<Result<api::PolicyList>> list(api::PolicyRequest request);
  Task<Result<api::PolicyDocument>> get(api::PolicyRequest request);
  Task<Result<api::PolicyList>> put(api::PolicyRequest request);
  Task<Result<api::PolicyList>> remove(api::PolicyRequest request);
  Task<Result<api::AccessDecision>> explain(api::AccessQuestion request);
  api::PolicyList policies_of(const std::string& user) const;

  const Clock& clock_;
  UserNames& names_;
  Sources sources_;
};

}  // namespace covey
