// What a node needs to have links served on its S3 port.
#pragma once

#include <memory>
#include <string>

#include "s3gw/ops/gateway.h"

namespace covey {

class Events;
class Links;

inline constexpr size_t kUserSyncBytesMax = 16 << 20;

// Takes the users, policies and bucket settings that a primary cluster brings (../users).
class UserSyncDoor {
 public:
  virtual ~UserSyncDoor() = default;
  struct Request {
    AccessKey key;  // that signed it; its user has covey:ReplicateUsers
    std::string sealed;
    // Whether the sender may bring objects into the bucket. Outlives the answer.
    std::function<bool(const BucketState&)> may_replicate;
  };
  struct Answer {
    std::string sealed;
    std::string changed;  // for the audit log; empty: nothing
  };
  // Errors: kInvalid, with a message for the operator of the other cluster; kUnavailable.
  virtual Task<Result<Answer>> serve(Request request) = 0;
};

// The arguments outlive the API, and the API outlives its answers.
std::unique_ptr<LinkApi> make_link_api(Links& links, Events& events, UserSyncDoor& users);

}  // namespace covey
