// The lists of users in a target or a link: whose buckets may use it, and who may read a queue.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "admin/user_names.h"
#include "proto/admin.api.h"

namespace covey {

inline constexpr size_t kListedUsersMax = 256;

template <class Ids>
std::vector<api::Named> named_users(const Ids& ids, const UserNames& names) {
  std::vector<api::Named> list;
  for (const std::string& id : ids) list.push_back({id, names.name_of(id)});
  return list;
}

// Adds `ids` to `list`, or takes them out. Errors: kInvalid (the list is too long).
template <class Ids>
Status change_users(Ids& list, const std::vector<std::string>& ids, bool revoke) {
  for (const std::string& id : ids) {
    const auto at = std::find(list.begin(), list.end(), id);
    if (revoke && at != list.end()) list.erase(at);
    if (!revoke && at == list.end()) list.Add(std::string(id));
  }
  if (static_cast<size_t>(list.size()) <= kListedUsersMax) return {};
  return fail(ErrorCode::kInvalid,
              "at most " + std::to_string(kListedUsersMax) +
                  " owners or readers can be listed; use --all-owners or a role instead");
}

// The ids of the users and roles that `given` names. An id in `known` may be of a deleted user.
Task<Result<std::vector<std::string>>> user_ids(UserNames& names, std::vector<std::string> given,
                                                std::vector<std::string> known, TimePoint deadline);

}  // namespace covey
