// Which rows of users a cluster writes and removes to follow its primary. Pure.
//
// The cluster's own users, groups, roles and policies are never changed. What clashes with them is
// left out. So is a user or role that would lack one of its policies: it could do more here than at
// primary.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "features/replication/users/rows.h"

namespace covey {

struct UserSyncFacts {
  std::string self, primary;  // cluster_name_of() of this cluster, and of the sender
  std::string link_user;      // the id of the user whose key the sender uses
  const SyncedRows& here;     // read_user_rows()
  const PrimaryMarks& marks;
  const SyncedRows& brought;  // rows of kSyncedUserTables, each with its origin
};

struct UserSyncWrite {
  SyncedKey key;
  std::optional<SyncedValue> row;  // nullopt: it is removed
};

struct UserSyncPlan {
  // One step after the other; the writes of one step in any order. Keys and roles go first and come
  // last, so that nobody signs in while policies are missing.
  std::vector<UserSyncWrite> steps[4];
  std::set<std::string> users;  // the ids of the users and roles that exist here afterwards
  // For the operator of the primary, so this cluster is "there".
  std::set<std::string> clashes;
};

UserSyncPlan plan_user_sync(const UserSyncFacts& facts);

}  // namespace covey
