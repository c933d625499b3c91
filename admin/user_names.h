// UserNames: finds users by what operators call them.
#pragma once

#include <string>
#include <vector>

#include "store/iam/iam.h"
#include "store/objects/users/users.h"

namespace covey {

class UserNames {
 public:
  // Both outlive it. `iam`: users without keys, and roles.
  UserNames(Users& users, const Iam& iam) : users_(users), iam_(iam) {}

  // The id of the user with this name or id, or of the role that is called "role/backup". Errors:
  // kNotFound, kInvalid (several users have the name), as Users::confirm().
  Task<Result<std::string>> find(std::string wanted, TimePoint deadline);
  // What find() takes for this id; the id itself if the user or the role is gone.
  std::string name_of(const std::string& id) const;
  // All keys, and for each user who has none an empty one.
  std::vector<AccessKey> everybody() const;

 private:
  Users& users_;
  const Iam& iam_;
};

}  // namespace covey
