#include "store/register/takeover.h"

#include <utility>

#include "base/core/seeded_bug.h"
#include "store/register/attempt.h"
#include "store/register/damage.h"

namespace covey {

namespace {
constexpr Duration kTakeOverStep = std::chrono::milliseconds(1000);

// For a look-up, its barrier, and the write again.
constexpr int kRivalRoundTrips = 6;
constexpr int kStepsInDeadline = 12;  // so a back-off takes half of the time that is left at most

bool has_stream_rows(const Reply& promise) { return said_yes(promise) && promise.text; }

PrepareRequest prepare_of(PartitionId partition) {
  PrepareRequest prepare;
  prepare.key.partition = partition;
  return prepare;
}
}  // namespace

Task<Result<Ballot>> Takeovers::hold(PartitionId partition, TimePoint deadline) {
  bool loaded = false;
  while (true) {
    std::optional<Ballot> held = holdings_.held(partition);
    if (held && held->epoch == calls_.epoch()) co_return *held;
    if (!calls_.in_time(deadline)) co_return std::unexpected<Error>(no_quorum());
    if (!std::exchange(loaded, true)) {
      const PrepareRequest prepare = prepare_of(partition);
      CO_TRY_STATUS(co_await calls_.load_as_holder(prepare, deadline));
      continue;
    }
    Takeover& one = takeovers_[partition];  // map nodes stay where they are
    if (one.under_way) {
      co_await one.ended.wait_until(calls_.clock(), calls_.extended(deadline));
      continue;
    }
    one.under_way = true;
    one.ended.reset();
    Status taken = co_await take_over(partition, deadline);
    one.under_way = false;
    one.ended.set();
    if (!taken) co_return std::unexpected<Error>(taken.error());
  }
}

// A ballot that is lost meanwhile is no error: hold() tries again.
Task<Status> Takeovers::take_over(PartitionId partition, TimePoint deadline) {
  CO_TRY(Promised promised, co_await prepare(partition, deadline));
  holdings_.take(partition, promised.ballot);
  Status learnt;
  if (promised.has_streams && !SEEDED_BUG("feed-unlearnt"))
    learnt = co_await learn_streams(partition, promised.ballot, deadline);
  if (learnt) {
    holdings_.open(partition);
    co_return learnt;
  }
  holdings_.drop(partition, promised.ballot);
  if (learnt.is(ErrorCode::kNoSpace)) co_return learnt;
  co_await calls_.back_off(deadline);
  co_return Status();
}

// A stream row in doubt is committed: else the next holder might go by the one before it.
// Nobody else writes in the partition yet, so no key's turn is needed.
Task<Status> Takeovers::learn_streams(PartitionId partition, Ballot ballot, TimePoint deadline) {
  CompanionRange range{
      TableId::kEventStreams, {}, std::string(BucketId::kSize + 1, '\xff'), SIZE_MAX};
  while (true) {
    // The learner extends this for slow disks, so it must not be extended already.
    const TimePoint until = std::min(deadline, calls_.within(kTakeOverStep));
    CO_TRY(Learner::Rows rows, co_await learner_.learn_rows(partition, ballot, range, until));
    for (CompanionRow& one : rows.exist)
      holdings_.streams.set(stream_of(partition, one.key), std::move(one.row));
    for (const Companion& one : rows.in_doubt) {
      const RegisterKey key{TableId::kEventStreams, partition, one.name.key};
      CO_TRY(KeyState state, co_await learner_.learn(key, ballot, deadline));
      if (!state.chosen) {
        auto committed = co_await writer_.commit(key, state, ballot, deadline);
        if (!committed) co_return std::unexpected<Error>(std::move(committed.error().error));
      }
      holdings_.streams.set(stream_of(partition, key.key), std::move(state.entry.row));
      range.begin = key.key + '\0';
    }
    if (rows.in_doubt.size() < kCompanionsMax) co_return Status();
  }
}

// Each new request would overtake the rival at once, and a write that it has to look up would never
// end.
TimePoint Takeovers::end_of_rivals_turn(const Replicas& at, PartitionId partition,
                                        const Ballot& promised) const {
  const std::optional<TimePoint> since = holdings_.promised_since(partition, promised);
  for (const NodeId& node : at.others)
    if (since && node_tag(node) == promised.node)
      return *since + kRivalRoundTrips * calls_.topology().distance(calls_.self(), node);
  return {};
}

Task<Result<Takeovers::Promised>> Takeovers::prepare(PartitionId partition, TimePoint deadline) {
  Error error = no_quorum();
  while (calls_.in_time(deadline)) {
    PrepareRequest request = prepare_of(partition);
    // The tries may take a minute, in which the kernel evicts pages again.
    CO_TRY_STATUS(co_await calls_.load_as_holder(request, deadline));
    CO_TRY(ReplicasRef at, calls_.replicas(partition));
    if (!at->self_in)
      co_return fail(ErrorCode::kUnavailable, "this node is not a replica of the partition");
    KvVersion after = 0;
    auto own = replica_.acceptor().partition(partition, after);
    if (own.is(ErrorCode::kCorrupt)) {
      // Nothing was done: another replica can hold it, with a quorum that does not need this one.
      co_return fail(ErrorCode::kUnavailable,
                     "cannot read this replica's election state: " + own.error().message,
                     std::string(kDamagedPromise));
    }
    if (!own) co_return std::unexpected<Error>(own.error());
    const TimePoint turn_ends = end_of_rivals_turn(*at, partition, own->promised);
    if (calls_.clock().now() < turn_ends && turn_ends < deadline) {
      co_await calls_.clock().sleep(turn_ends - calls_.clock().now());
      continue;
    }
    holdings_.saw(own->promised);
    holdings_.saw(own->floor.ballot);
    const Ballot ballot = holdings_.next_ballot(at->epoch);
    request.ballot = ballot;
    Replies replies;
    const TimePoint began = calls_.clock().now();
    Status done = co_await calls_.on_quorum(at, request,
                                            calls_.within(*at, kTakeOverStep, deadline), replies);
    // Another node may have gone above it meanwhile; then this replica has promised that.
    auto now = replica_.acceptor().partition(partition, after);
    if (done && now && now->promised <= ballot && ballot.epoch == calls_.epoch())
      co_return Promised{ballot, !replies.who(has_stream_rows).empty()};
    if (!done) error = done.error();
    if (error.code == ErrorCode::kNoSpace || error.code == ErrorCode::kCorrupt) break;
    // The rival's promises take as long as these. On slow disks that is far more than a round trip.
    const TimePoint ended = calls_.clock().now();
    const Duration step =
        std::min(ended - began, (calls_.extended(deadline) - ended) / kStepsInDeadline);
    co_await calls_.back_off(deadline, done ? step : Duration::zero());
  }
  co_return fail(error.code, error.message);
}

}  // namespace covey
