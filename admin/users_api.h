// UsersApi: /v1/keys and /v1/users: access keys, and what their users may do and store.
#pragma once

#include <string>
#include <vector>

#include "admin/user_names.h"
#include "report/problems.h"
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
  UsersApi(const Clock& clock, UserNames& names, Sources sources)
      : clock_(clock), names_(names), sources_(sources) {}

  Task<HttpResponse> keys(std::string method, std::string id, Json wish);
  // GET: everybody, or {"user": name or id}. POST: {"user": name or id} with "create_buckets", for
  // all keys of the user, or with "quota".
  Task<HttpResponse> users(std::string method, Json wish);

 private:
  Task<HttpResponse> make_key(Json wish);
  // The buckets that nobody could change any more without this key: their owner has no other.
  Task<Result<std::vector<std::string>>> needs_key(AccessKey key);
  // One user, or everybody where `only` is empty.
  Task<HttpResponse> show(std::string only);
  Task<Status> change_quota(std::string id, Json wish);

  const Clock& clock_;
  UserNames& names_;
  Sources sources_;
};

}  // namespace covey
