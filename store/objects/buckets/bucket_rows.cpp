#include "store/objects/buckets/bucket_rows.h"

#include "base/async/cohort.h"
#include "base/async/together.h"
#include "proto/rows.pb.h"
#include "store/objects/buckets/step.h"

namespace covey {

static constexpr int kStaleRetriesMax = 4;

// Not kStale: callers take that for a change of their object.
static std::unexpected<Error> keeps_changing() {
  return fail(ErrorCode::kUnavailable,
              "the bucket's settings changed repeatedly during the request; try again");
}

Task<Result<OpenBucket>> BucketRows::writable(OpenBucket at, TimePoint deadline) {
  if (!at->deleting || at->space.available) co_return at;
  // A deletion that is under way loses to this write, and one that its gateway did not finish is
  // undone by it.
  const std::string name = at->name;
  CO_TRY(rows::BucketRow row, co_await directory_.row(name, step(runtime_.clock, deadline)));
  if (row.deleting()) {
    uint64_t expect = row.generation();
    row.set_deleting(false);
    row.set_generation(expect + 1);
    CO_TRY(row, co_await bucket_register_.change(name, expect, row, deadline));
  }
  CO_TRY(BucketRef now,
         co_await directory_.find(name, Freshness::kCached, step(runtime_.clock, deadline)));
  CO_TRY_STATUS(at.renew(std::move(now)));
  co_return at;
}

Task<Status> BucketRows::refresh(OpenBucket& at, TimePoint deadline) {
  CO_TRY(BucketRef now, co_await directory_.find(at->name, Freshness::kNow,
                                                 step(runtime_.clock, deadline), at.read_mode()));
  co_return at.renew(std::move(now));
}

// All tries of a call are one step together: a node that is cut off answers as soon as it does to
// other calls.
Task<Result<std::string>> BucketRows::mutate(OpenBucket& at, RegisterKey key, BodyOf body,
                                             std::vector<Attachment> attachments,
                                             TimePoint deadline, PendingBlock* block) {
  TimePoint until = step(runtime_.clock, deadline);
  for (int tries = 0;; ++tries) {
    Mutation mutation = new_mutation(runtime_.rng, body(*at));
    mutation.attachments = attachments;
    mutation.fence = fence_of(*at);
    co_await next_stage();
    if (block && !block->outcome) co_return std::unexpected<Error>(block->outcome.error());
    if (block && !block->ended.is_set()) mutation.block = block->under_way;
    auto reply = co_await of(at).mutate(key, std::move(mutation), until);
    if (block && !reply && reply.error().detail == kBlockLate) {
      co_await block->ended.wait();
      until = step(runtime_.clock, deadline);
      continue;
    }
    if (!reply.is(ErrorCode::kStale)) co_return reply;
    if (tries >= kStaleRetriesMax) co_return keeps_changing();
    if (at->space.available) {
      CO_TRY_STATUS(co_await bucket_register_.reopen(at->name, until));
    }
    CO_TRY_STATUS(co_await refresh(at, until));
    if (at->deleting) co_return fail(ErrorCode::kConflict, "the bucket is being deleted");
  }
}

Task<Result<ReadResult>> BucketRows::read(OpenBucket& at, RegisterKey key, bool with_inline,
                                          TimePoint deadline) {
  const TimePoint until = step(runtime_.clock, deadline);
  for (int tries = 0;; ++tries) {
    auto reply = co_await of(at).read_as(at.read_mode(), key, with_inline, fence_of(*at), until);
    if (reply && reply->stale) at.note_stale();
    if (!reply.is(ErrorCode::kStale)) co_return reply;
    if (tries >= kStaleRetriesMax) co_return keeps_changing();
    CO_TRY_STATUS(co_await refresh(at, until));
  }
}

Task<Result<RangePage>> BucketRows::range(OpenBucket& at, RangeQuery query, TimePoint deadline) {
  const TimePoint until = step(runtime_.clock, deadline);
  for (int tries = 0;; ++tries) {
    query.fence = fence_of(*at);
    query.mode = at.read_mode();
    auto reply = co_await of(at).range(query, until);
    if (reply && reply->stale) at.note_stale();
    if (!reply.is(ErrorCode::kStale)) co_return reply;
    if (tries >= kStaleRetriesMax) co_return keeps_changing();
    CO_TRY_STATUS(co_await refresh(at, until));
  }
}

Task<Status> BucketRows::put_attachments(OpenBucket& at, PartitionId partition,
                                         std::vector<Attachment> rows, TimePoint deadline) {
  const TimePoint until = step(runtime_.clock, deadline);
  for (int tries = 0;; ++tries) {
    auto reply = co_await of(at).put_attachments(partition, rows, fence_of(*at), until);
    if (!reply.is(ErrorCode::kStale)) co_return reply;
    if (tries >= kStaleRetriesMax) co_return keeps_changing();
    CO_TRY_STATUS(co_await refresh(at, until));
  }
}

Task<Status> BucketRows::put_chunks(OpenBucket& at, PartitionId partition,
                                    std::vector<Attachment> chunks, TimePoint deadline) {
  std::vector<Task<Status>> asked;
  for (Attachment& chunk : chunks) {
    std::vector<Attachment> one;
    one.push_back(std::move(chunk));
    asked.push_back(put_attachments(at, partition, std::move(one), deadline));
  }
  co_return co_await together(std::move(asked));
}

}  // namespace covey
