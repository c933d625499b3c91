// UserSyncReceiver: follows the users, policies and bucket settings that a primary cluster brings.
// Any node does that for its cluster. It keeps nothing in memory between two requests.
#pragma once

#include "features/replication/s3/service.h"
#include "features/replication/users/talk.h"

namespace covey {

class UserSyncReceiver final : public UserSyncDoor {
 public:
  explicit UserSyncReceiver(UserSyncDeps deps) : deps_(deps) {}

  Task<Result<Answer>> serve(Request request) override;

 private:
  UserSyncDeps deps_;
};

}  // namespace covey
