// Which rows of users a cluster writes and removes to follow its home. Pure.
//
// The cluster's own users, groups, roles and policies are never changed. What clashes with them is
// left out. So is a user or role that would lack one of its policies: it could do more here than at
// home.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "features/replication/home/home_rows.h"

namespace covey {

struct HomeFacts {
  std::string self, home;  // home_name() of this cluster, and of the sender
  std::string link_user;   // the id of the user whose key the sender uses
  const HomeRows& here;    // read_user_rows()
  const HomeMarks& marks;
  const HomeRows& brought;  // rows of kHomeUserTables, each with its origin
};

struct HomeWrite {
  HomeKey key;
  std::optional<HomeValue> row;  // nullopt: it is removed
};

struct HomePlan {
  // One step after the other; the writes of one step in any order. Keys and roles go first and come
  // last, so that nobody signs in while policies are missing.
  std::vector<HomeWrite> steps[4];
  std::set<std::string> users;  // the ids of the users and roles that exist here afterwards
  // For the operator of the home, so this cluster is "there".
  std::set<std::string> clashes;
};

HomePlan plan_from_home(const HomeFacts& facts);

}  // namespace covey
