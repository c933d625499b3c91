#include "admin/user_names.h"

#include <algorithm>
#include <set>

#include "base/core/nearest.h"

namespace covey {

std::vector<AccessKey> UserNames::everybody() const {
  std::vector<AccessKey> all = users_.list();
  std::set<std::string> known;
  for (const AccessKey& key : all) known.insert(key.user_id);
  for (const IamRef& user : iam_.list(IamKind::kUser)) {
    if (known.contains(user->id())) continue;
    AccessKey none;
    none.user_id = user->id(), none.display_name = user->name();
    none.created = {user->created_ms()};
    all.push_back(std::move(none));
  }
  return all;
}

std::string UserNames::name_of(const std::string& id) const {
  for (const IamRef& role : iam_.list(IamKind::kRole))
    if (role->id() == id) return "role/" + role->name();
  if (auto name = users_.display_name(id)) return *name;
  for (const IamRef& user : iam_.list(IamKind::kUser))
    if (user->id() == id) return user->name();
  return id;
}

Task<Result<std::string>> UserNames::find(std::string wanted, TimePoint deadline) {
  // The user may have been created elsewhere a moment ago. A disconnected node still finds the
  // users that it knows, so that it can disable them.
  Status current;
  if (!users_.display_name(wanted)) current = co_await users_.confirm(deadline);
  if (users_.display_name(wanted)) co_return wanted;
  constexpr std::string_view kRole = "role/";
  if (wanted.starts_with(kRole))
    if (const IamRef role = iam_.find(IamKind::kRole, wanted.substr(kRole.size())))
      co_return role->id();
  std::vector<std::string> ids, names;
  for (const AccessKey& key : everybody()) {
    if (key.user_id == wanted) co_return wanted;
    names.push_back(key.display_name);
    bool known = std::find(ids.begin(), ids.end(), key.user_id) != ids.end();
    if (key.display_name == wanted && !known) ids.push_back(key.user_id);
  }
  if (ids.size() == 1) co_return ids.front();
  CO_TRY_STATUS(current);
  if (!ids.empty())
    co_return fail(ErrorCode::kInvalid, "several users are named " + wanted +
                                            "; specify the user ID shown by covey key list");
  std::string meant = nearest_name(wanted, names);
  co_return fail(ErrorCode::kNotFound,
                 "there is no user named " + wanted +
                     (meant.empty() ? "; see covey user list" : "; did you mean " + meant + "?"));
}

}  // namespace covey
