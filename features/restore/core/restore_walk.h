// RestoreWalk: goes through the keys of a restore, a page at a time. It only adds versions: copies
// that share the bodies of old ones, and delete markers. So a page may be done twice, also by two
// nodes at once.
#pragma once

#include "base/async/runtime.h"
#include "features/restore/core/key_history.h"
#include "proto/restore.pb.h"

namespace covey {

// Whether a restore may read `bucket`, and write to `target`. Errors: kInvalid.
Status check_restore_source(const BucketState& bucket);
Status check_restore_target(const BucketState& target, bool in_place);

class RestoreWalk {
 public:
  // `store` outlives it. Without `target` it writes nothing, and counts what it would do.
  RestoreWalk(Runtime runtime, ObjectStore& store, rows::RestoreRow wish, BucketRef source,
              BucketRef target);

  // Does the keys that follow `progress.after()` and adds them to `progress`, with at most
  // `named_max` names. True: more follow. Errors: kInvalid and kNoSuchBucket (it cannot go on), and
  // those of ObjectStore that another try may mend. `progress` is unchanged then.
  Task<Result<bool>> next_page(rows::RestoreProgressRow& progress, size_t versions, int named_max);

 private:
  struct Outcome {
    enum Kind : uint8_t { kNothing, kSame, kRestored, kDeleted, kLost, kChanged, kFailed };
    Kind kind = kNothing;
    std::string why;
  };
  Task<Status> do_key(const KeyHistory& history, Outcome& outcome);
  Task<Result<Outcome::Kind>> restore_in_place(const KeyHistory& history, bool existed);
  Task<Result<Outcome::Kind>> copy_to_target(const KeyHistory& history);
  Task<Result<ObjectInfo>> copy(const ListedVersion& version, Conditions conditions);
  // Whether a reader gets the same from `version` as from this version of the key in `bucket`.
  Task<Result<bool>> is_same(const ListedVersion& version, OpenBucket bucket,
                             std::optional<std::string> other);
  bool in_place() const { return wish_.into().empty(); }

  Runtime runtime_;
  ObjectStore& store_;
  const rows::RestoreRow wish_;
  OpenBucket source_, target_;
};

}  // namespace covey
