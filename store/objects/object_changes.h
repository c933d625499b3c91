// ObjectChanges: what changes an object that stands: DELETE, and its tags, ACL and storage class.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/async/runtime.h"
#include "store/objects/model/requests.h"

namespace covey {

class BucketRows;
class Heads;
class Locks;
namespace rows {
class HeadMutation;
}

class ObjectChanges {
 public:
  // Everything outlives it.
  ObjectChanges(Runtime runtime, BucketRows& rows, Heads& heads, Locks& locks)
      : runtime_(runtime), rows_(rows), heads_(heads), locks_(locks) {}

  // All as in ObjectStore.
  Task<Result<DeleteResult>> remove(DeleteRequest request, TimePoint deadline);
  Task<Result<ObjectInfo>> set_tags(OpenBucket bucket, std::string key,
                                    std::optional<std::string> version,
                                    std::map<std::string, std::string> tags, TimePoint deadline);
  Task<Result<ObjectInfo>> set_acl(OpenBucket bucket, std::string key,
                                   std::optional<std::string> version, std::string acl,
                                   TimePoint deadline);
  // Changes what a head says beside its body, and answers with the head as it is then.
  Task<Result<ObjectInfo>> change(OpenBucket bucket, std::string key,
                                  std::optional<std::string> version, rows::HeadMutation want,
                                  TimePoint deadline);

 private:
  Runtime runtime_;
  BucketRows& rows_;
  Heads& heads_;
  Locks& locks_;
};

}  // namespace covey
