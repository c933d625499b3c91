// HomeReceiver: follows the users, policies and bucket settings that a home cluster brings. Any
// node does that for its cluster. It keeps nothing in memory between two requests.
#pragma once

#include "features/replication/home/home_talk.h"
#include "features/replication/s3/service.h"

namespace covey {

class HomeReceiver final : public HomeDoor {
 public:
  explicit HomeReceiver(HomeDeps deps) : deps_(deps) {}

  Task<Result<Answer>> serve(Request request) override;

 private:
  HomeDeps deps_;
};

}  // namespace covey
