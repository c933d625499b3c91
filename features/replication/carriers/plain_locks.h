// Legal holds and retention on the way back of an import. No other plain link carries them.
//
// The old store may have a version twice: under its id if it was imported, and under a new id if
// the way back has sent it. Each of these copies gets the locks. A retention goes only if it is
// longer or stricter than the one there.
#pragma once

#include <optional>

#include "features/replication/carriers/plain_source.h"

namespace covey {

// The error for a lock that the old store declines. It has no refusal_of().
inline constexpr ErrorCode kLockDeclined = ErrorCode::kPreconditionFailed;

// Of the PUT or CreateMultipartUpload that makes a version with this lock.
S3Fields lock_headers(const ObjectLock& lock, WallTime now);

// The version that `thing` names, if it is not `current` and its locks may have to go.
Task<Result<std::optional<DesiredState>>> locked_past_version(const PlainEnds& ends, Changed thing,
                                                              uint64_t current);

struct LockedCopies {
  bool found = false, changed = false;
};
// Errors: kLockDeclined, and those of S3Client.
Task<Result<LockedCopies>> make_locks_equal(const PlainEnds& ends, DesiredState version);
// `what`: the lock, for the message. Errors: kLockDeclined (the bucket there has no object lock),
// and those of S3Client.
Task<Status> check_takes_locks(const PlainEnds& ends, const char* what);

}  // namespace covey
