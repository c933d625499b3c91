#include "store/register/replica.h"

#include <algorithm>
#include <utility>

#include "base/core/check.h"
#include "base/core/seeded_bug.h"
#include "store/meta/body_rows.h"
#include "store/meta/patches.h"

namespace covey {
namespace {

Reply unavailable_here(std::string why) {
  return refusal(Error{ErrorCode::kUnavailable, std::move(why), {}}).reply;
}

}  // namespace

Task<Reply> Replica::answer(const Request& request) {
  if (request.verb() == Verb::kRange) co_return co_await range(request.as<RangeRequest>());
  const uint32_t epoch = placement_.epoch();
  const bool took_part = placement_.of(request.key.partition).has_value();
  const bool reads = only_reads(request.verb());
  Acceptor::Outcome outcome;
  auto look_ups = [&] {
    if (reads) outcome = decide(request);
    if (!reads) look_up(request);
  };
  const bool loaded = co_await kv_.load(look_ups, clock_.after(kDiskPatience));
  if (!loaded) co_return unavailable_here("a metadata disk is responding too slowly");
  // The partition may have left this node, and its rows may be gone.
  if (placement_.epoch() != epoch || (took_part && !placement_.of(request.key.partition)))
    co_return unavailable_here("the layout has changed");
  if (!reads) outcome = decide(request);
  if (!outcome.moved_bodies.empty()) co_await add_moved_bodies(request, outcome);
  if (outcome.reply.answer == Answer::kYes) {
    if (request.verb() == Verb::kPrepare)
      holdings_.promised(request.key.partition, request.as<PrepareRequest>().ballot, clock_);
    if (request.verb() == Verb::kAccept)
      holdings_.promised(request.key.partition, request.as<AcceptRequest>().entry.rank.ballot,
                         clock_);
  }
  Reply reply = co_await finish(std::move(outcome));
  if (reply.answer != Answer::kError || reply.code != ErrorCode::kTooLarge ||
      request.verb() != Verb::kAccept || !request.as<AcceptRequest>().repair)
    co_return reply;
  AcceptRequest bare = request.as<AcceptRequest>();
  Status stored = co_await store_singly(bare.key.partition, std::move(bare.attachments));
  if (!stored) co_return refusal(stored.error()).reply;
  bare.attachments.clear();
  co_return co_await finish(decide(bare));
}

Task<void> Replica::add_moved_bodies(const Request& request, Acceptor::Outcome& outcome) {
  const Want want = request.verb() == Verb::kRead ? request.as<ReadRequest>().want : Want::kRow;
  for (const VersionId& version : std::exchange(outcome.moved_bodies, {})) {
    Result<Blob> body = co_await read_moved_body(request.key.partition, version);
    if (body && want == Want::kAll) {
      outcome.reply.attachments.push_back({version, std::string(kInlineSuffix), std::move(*body)});
    } else if (body) {
      outcome.reply.text = std::string(body->view());
    } else if (!body.is(ErrorCode::kNotFound) && want != Want::kRowInline) {
      // An unreadable body is not a missing one. A plain read keeps its row and asks elsewhere.
      outcome.reply = unavailable_here("cannot read inline data: " + body.error().message);
      co_return;
    }
  }
}

Task<Status> Replica::store_singly(PartitionId partition, std::vector<Attachment> attachments) {
  for (const Attachment& one : attachments) {
    WriteBatch alone;
    alone.put(attachment_store_key(partition, one.owner, one.suffix),
              std::string(one.value.view()));
    alone.use_repair_share();
    CO_TRY_STATUS(co_await kv_.write(std::move(alone)));
  }
  co_return Status();
}

// Attachments never change, so those that are here need no room in the batch.
std::vector<Attachment> Replica::lacking(PartitionId partition, std::vector<Attachment> all) {
  std::erase_if(all, [&](const Attachment& one) {
    auto here = kv_.get(attachment_store_key(partition, one.owner, one.suffix));
    return here && *here && (*here)->bytes == one.value.view();
  });
  return all;
}

// A lease that is granted later is confirmed against rows that include this one.
Acceptor::Outcome Replica::decide(const Request& request) {
  Acceptor::Outcome out = outcome_of(request);
  if (out.reply.answer == Answer::kYes) out.reply.named = grants_.named(request.key.partition);
  return out;
}

Acceptor::Outcome Replica::outcome_of(const Request& request) {
  switch (request.verb()) {
    case Verb::kPrepare: {
      const auto& q = request.as<PrepareRequest>();
      Acceptor::Outcome out = acceptor_.prepare(q.key.partition, q.ballot);
      if (SEEDED_BUG("register-promise-unsynced") && !out.batch.empty())
        (void)kv_.write_unlogged(std::exchange(out.batch, WriteBatch()));
      return out;
    }
    case Verb::kLearn: return acceptor_.learn(request.key, request.as<LearnRequest>().ballot);
    case Verb::kLearnRows: {
      const auto& q = request.as<LearnRowsRequest>();
      return acceptor_.learn_rows(q.key, q.end, q.limit, q.ballot);
    }
    case Verb::kLearnPositions: {
      const auto& q = request.as<LearnPositionsRequest>();
      return acceptor_.learn_positions(stream_of(q.key.partition, q.key.key), q.above, q.limit,
                                       q.ballot);
    }
    case Verb::kAccept: {
      const auto& q = request.as<AcceptRequest>();
      if (q.guard.base && !is_overtaken(q) && !SEEDED_BUG("register-guard-unchecked")) {
        Acceptor::Outcome here = acceptor_.read(q.key, Want::kRow, q.fence);
        if (here.reply.answer != Answer::kYes) return here;
        if (!q.guard.base->covers(summary_of(here.reply)))
          return refusal(
              Error{ErrorCode::kConflict, "this replica has newer metadata for the key", {}});
      }
      const uint32_t epoch = placement_.epoch();
      if (!q.repair)
        return acceptor_.accept(q.key, q.entry, q.companions, q.attachments, q.fence, epoch);
      auto out = acceptor_.accept(q.key, q.entry, q.companions,
                                  lacking(q.key.partition, q.attachments), q.fence, epoch);
      out.batch.use_repair_share();
      return out;
    }
    case Verb::kRead: {
      const auto& q = request.as<ReadRequest>();
      return acceptor_.read(q.key, q.want, q.fence);
    }
    case Verb::kPutAttachments: {
      const auto& q = request.as<PutAttachmentsRequest>();
      return acceptor_.put_attachments(q.key.partition, q.attachments, q.fence);
    }
    case Verb::kReadAttachment: {
      const auto& q = request.as<ReadAttachmentRequest>();
      return acceptor_.read_attachment(q.key.partition, q.name.owner, q.name.suffix);
    }
    case Verb::kFence:
      return acceptor_.fence(request.key.partition, request.as<FenceRequest>().fence);
    default: break;
  }
  return refusal(
      Error{ErrorCode::kInvalid, "invalid message from another node: unexpected request type", {}});
}

Task<Reply> Replica::finish(Acceptor::Outcome outcome) {
  // All or nothing: a row that is refused leaves none of its companions behind.
  CHECK(outcome.reply.answer == Answer::kYes || outcome.batch.empty());
  Status done;
  if (!outcome.batch.empty()) {
    if (SEEDED_BUG("register-ack-before-sync")) {
      done = kv_.write_unlogged(std::move(outcome.batch));
    } else {
      done = co_await kv_.write(std::move(outcome.batch));
    }
  } else if (outcome.after != 0) {
    done = co_await kv_.durable(outcome.after);
  }
  if (!done) co_return refusal(done.error()).reply;
  co_return std::move(outcome.reply);
}

Task<Reply> Replica::range(const RangeRequest& query) {
  const uint32_t epoch = placement_.epoch();
  RangeWalk walker(kv_, acceptor_.dead_runs(), walk_limits_, query);
  while (true) {
    std::optional<Acceptor::Outcome> refused;
    Result<bool> more = false;
    // A step that meets a cold row keeps what it has found, and the next one goes on there.
    auto step = [&] {
      refused = acceptor_.fenced(query.key.partition, query.fence);
      if (!refused) more = walker.step();
    };
    const bool loaded = co_await kv_.load(step, clock_.after(kDiskPatience));
    if (!loaded) co_return unavailable_here("a metadata disk is responding too slowly");
    if (placement_.epoch() != epoch) co_return unavailable_here("the layout has changed");
    if (refused) co_return co_await finish(std::move(*refused));
    if (!more) co_return refusal(more.error()).reply;
    if (!*more) break;
    co_await loop_.yield();
  }
  rows_walked_ += walker.rows_read();
  Walk& walk = walker.result();
  Reply reply;
  reply.named = grants_.named(query.key.partition);
  reply.digest = walk.digest;
  reply.visits = std::move(walk.visits);
  reply.cut = walk.cut;
  reply.last = std::move(walk.last);
  Status durable = co_await kv_.durable(walk.after);
  if (!durable) co_return refusal(durable.error()).reply;
  co_return std::move(reply);
}

bool Replica::is_overtaken(const AcceptRequest& accept) {
  KvVersion after = 0;
  const auto state = acceptor_.partition(accept.key.partition, after);
  return state && accept.entry.rank.ballot < state->promised;
}

Task<bool> Replica::completes_quorum(PartitionId partition, BlockUnderWay block) {
  if (SEEDED_BUG("register-head-before-block")) co_return true;
  if (!await_block) co_return false;
  const bool here =
      co_await await_block(partition, block.version, clock_.after(kBlockFollowsWithin));
  const auto at = placement_.of(partition);
  const std::vector<NodeId> have{placement_.self(), block.stored_at};
  co_return here && at && (*at)->sets.quorum(have);
}

void Replica::mark_committed(const std::vector<CommitNotice>& notices) {
  for (const CommitNotice& notice : notices) on_chosen(notice.key, notice.rank);
  WriteBatch batch = acceptor_.committed(notices);
  // A cursor passes a row once it is marked, so a crash must not keep the cursor but lose the mark.
  if (!batch.empty()) (void)write_patched(kv_, std::move(batch), committed_flag_offset());
}

Task<void> Replica::relief(TimePoint deadline) {
  co_await kv_.relief(std::min(deadline, clock_.after(kReliefMax)));
}

}  // namespace covey
