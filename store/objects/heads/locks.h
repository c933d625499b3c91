// Locks: sets the locks of objects, and makes changes that a lock may stand against. lock.h has the
// rules.
#pragma once

#include <string>

#include "base/async/runtime.h"
#include "store/objects/model/requests.h"

namespace covey {

class BucketRows;
class Heads;
namespace rows {
class HeadMutation;
class HeadRow;
}  // namespace rows

// The time from which on the bucket's retention of a new version counts: no single clock sets it.
Task<Result<WallTime>> retained_from(BucketRows& rows, const OpenBucket& at, std::string key,
                                     TimePoint deadline);
// Errors: kInvalid (the bucket has no object lock).
Task<Status> need_lock(BucketRows& rows, OpenBucket& at, TimePoint deadline);

class Locks {
 public:
  // Everything outlives it.
  Locks(Runtime runtime, BucketRows& rows, Heads& heads)
      : runtime_(runtime), rows_(rows), heads_(heads) {}

  // As ObjectStore::set_lock.
  Task<Result<ObjectInfo>> set(LockRequest request, TimePoint deadline);
  // Heads::change for what a lock may stand against: asks again once its date has passed.
  Task<Result<rows::HeadRow>> change(OpenBucket& at, std::string key, rows::HeadMutation want,
                                     TimePoint deadline);

 private:
  Runtime runtime_;
  BucketRows& rows_;
  Heads& heads_;
};

}  // namespace covey
