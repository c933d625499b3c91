// Object lock: what needs clocks. No single clock may free an object, nor say how long a new one is
// kept (docs/internals/adr/0013-versions.md).
#include "store/objects/heads/locks.h"

#include <algorithm>

#include "store/objects/buckets/bucket_rows.h"
#include "store/objects/heads/heads.h"
#include "store/objects/model/lock.h"
#include "store/objects/tables/tables.h"

namespace covey {

Task<Result<WallTime>> time_passed(BucketRows& rows, const OpenBucket& at, std::string key,
                                   TimePoint deadline) {
  CO_TRY(std::vector<WallTime> clocks, co_await rows.clocks(at, std::move(key), deadline));
  co_return *std::min_element(clocks.begin(), clocks.end());
}

static WallTime median_of(std::vector<WallTime> clocks) {
  std::sort(clocks.begin(), clocks.end());
  return clocks[clocks.size() / 2];
}

Task<Result<WallTime>> retained_from(BucketRows& rows, const OpenBucket& at, std::string key,
                                     TimePoint deadline) {
  CO_TRY(std::vector<WallTime> clocks, co_await rows.clocks(at, std::move(key), deadline));
  co_return median_of(std::move(clocks));
}

// It may have got one a moment ago, through another node.
Task<Status> need_lock(BucketRows& rows, OpenBucket& at, TimePoint deadline) {
  if (!at->lock.enabled) {
    CO_TRY_STATUS(co_await rows.refresh(at, deadline));
  }
  if (at->lock.enabled) co_return Status();
  co_return fail(ErrorCode::kInvalid, "Bucket is missing Object Lock Configuration",
                 "InvalidRequest");
}

Task<Result<rows::HeadRow>> Locks::change(OpenBucket& at, std::string key, rows::HeadMutation want,
                                          TimePoint deadline) {
  // No single clock may say from when on a grave stays, or a backup keeps a version.
  const bool buries = want.kind() == rows::HeadMutation::BURY ||
                      (want.kind() == rows::HeadMutation::REMOVE && at->linked);
  if (buries) {
    CO_TRY(std::vector<WallTime> clocks, co_await rows_.clocks(at, key, deadline));
    want.set_now_ms(
        std::max<int64_t>(median_of(clocks).ms, 1));  // 0 would say that there is no date
    want.set_passed_ms(std::min_element(clocks.begin(), clocks.end())->ms);
  }
  rows::HeadMutation first = want;
  std::string made;
  std::vector<Attachment> none;
  auto done = co_await heads_.change(at, key, std::move(first), made, std::move(none), deadline);
  const bool undated = want.kind() == rows::HeadMutation::REMOVE && !buries && at->linked;
  if (undated && done.is(ErrorCode::kPreconditionFailed))
    co_return co_await change(at, std::move(key), std::move(want), deadline);
  std::optional<WallTime> until;
  if (!done) until = locked_until(done.error());
  if (!until || runtime_.clock.wall_now() < *until) co_return done;
  CO_TRY(WallTime passed, co_await time_passed(rows_, at, key, deadline));
  if (want.now_ms() == 0 && want.kind() == rows::HeadMutation::REMOVE)
    want.set_now_ms(passed.ms);  // the bucket may be linked by now
  if (passed < *until) co_return done;
  want.set_passed_ms(passed.ms);
  std::vector<Attachment> nothing;
  co_return co_await heads_.change(at, std::move(key), std::move(want), std::move(made),
                                   std::move(nothing), deadline);
}

Task<Result<ObjectInfo>> Locks::set(LockRequest request, TimePoint deadline) {
  CO_TRY(OpenBucket at, co_await rows_.writable(std::move(request.bucket), deadline));
  CO_TRY_STATUS(co_await need_lock(rows_, at, deadline));
  rows::HeadMutation want;
  want.set_kind(request.lock.legal_hold ? rows::HeadMutation::HOLD : rows::HeadMutation::RETENTION);
  want.set_bypass(request.bypass);
  *want.mutable_lock() = to_message(request.lock);
  if (request.version) {
    CO_TRY(VersionName name,
           co_await heads_.known_version(at, request.key, std::move(*request.version), deadline));
    *want.mutable_target() = to_message(name);
  }
  CO_TRY(rows::HeadRow row, co_await change(at, request.key, std::move(want), deadline));
  co_return object_info(*at, std::move(request.key), row);
}

}  // namespace covey
