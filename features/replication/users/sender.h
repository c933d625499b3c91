// UserSyncSender: brings this cluster's users, policies and bucket settings over every link that
// asks for them (LinkRow::users). Every node has one, and that of the first live member works.
//
// It sends when it begins to lead, after each change, and again with growing pauses while the other
// side fails or leaves something out.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/async/jobs.h"
#include "features/replication/users/talk.h"

namespace covey {

class UserSyncSender {
 public:
  // The control tables call it at each change, so it lives for as long as they change.
  explicit UserSyncSender(UserSyncDeps deps);
  // REQUIRES: the scope of start() is joined.
  ~UserSyncSender();

  // The job is called "link-users".
  void start(Jobs& jobs, Scope& scope);
  // Requests under way end soon, and no others follow.
  void interrupt();

 private:
  class Line;

  // The links to work on now.
  void choose_lines();
  Task<Status> pass();
  Task<void> finish();
  JobProgress progress() const;

  UserSyncDeps deps_;
  Jobs::Running* running_ = nullptr;
  uint64_t changes_ = 0;  // of the tables of users, since the start
  bool interrupted_ = false;
  bool has_failed_ = false;                             // the last pass
  std::map<std::string, std::unique_ptr<Line>> lines_;  // by the name of the link
};

}  // namespace covey
