// PoliciesApi: /v1/policies and /v1/access: policies of users, and why somebody may do something or
// not.
#pragma once

#include <string>

#include "admin/user_names.h"
#include "gossip/ring/topology.h"
#include "report/json.h"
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
  PoliciesApi(const Clock& clock, UserNames& names, Sources sources)
      : clock_(clock), names_(names), sources_(sources) {}

  // GET: {"user"} all policies of the user, {"user", "name"} one with its document. POST: {"user",
  // "name", "document"}; without a document the ready-made one of that name; {"user",
  // "end_sessions": true}. DELETE: {"user", "name"}.
  Task<HttpResponse> policies(std::string method, Json wish);
  // {"user": name or id, none for who does not sign, "action", "resource", "with": {condition key:
  // value}}
  Task<HttpResponse> explain(Json wish);

 private:
  const Clock& clock_;
  UserNames& names_;
  Sources sources_;
};

}  // namespace covey
