#include "store/register/fences.h"

#include "base/async/backoff.h"
#include "base/core/seeded_bug.h"
#include "store/register/attempt.h"
#include "store/register/full_quorum.h"

namespace covey {

namespace {

constexpr Duration kTellWithin = std::chrono::seconds(4);
constexpr Duration kBusyPause = std::chrono::milliseconds(20);
constexpr Backoff kTellAgain{std::chrono::seconds(1), std::chrono::seconds(30)};
// Who was away for longer compares all its rows, and fences with them, when it is back.
constexpr Duration kTellFor = std::chrono::hours(1);

}  // namespace

Task<Status> Fences::raise(PartitionId partition, Fence fence, TimePoint deadline) {
  FenceRequest request;
  request.key.partition = partition;
  request.fence = fence;
  ReplicasRef at;
  Replies replies;
  Status raised;
  while (true) {
    CO_TRY(at, calls_.replicas(partition));
    request.epoch = at->epoch;
    replies = Replies();
    raised = co_await calls_.on_quorum_patiently(at, request, deadline, replies);
    // The bucket's row is written already, so wait for a busy disk or for a new layout to spread.
    const auto epoch_differs = [](const Reply& reply) { return reply.answer == Answer::kEpoch; };
    const bool transient =
        raised.is(ErrorCode::kOverloaded) ||
        (raised.is(ErrorCode::kUnavailable) && !replies.who(epoch_differs).empty());
    if (!transient || !calls_.in_time(deadline - 2 * kBusyPause)) break;
    co_await calls_.pause(kBusyPause);
  }
  const NodeMask named = named_in(replies.answers());
  if (raised && named != 0 && !SEEDED_BUG("lease-fence-on-majority")) {
    Majority majority{replies.who(said_yes), named};
    const bool full =
        co_await await_lease_holders(calls_, at, partition, std::move(majority), replies, deadline);
    if (!full) raised = std::unexpected<Error>(no_quorum());
  }
  // The bucket has changed, whether or not a quorum was heard in time.
  if (owed_ < kFencesOwedMax && replies.who(said_yes).size() < replies.asked()) {
    ++owed_;
    scope_.spawn(tell_rest(std::move(replies), std::move(at), std::move(request)));
  }
  co_return raised;
}

Task<void> Fences::tell_rest(Replies replies, ReplicasRef at, FenceRequest request) {
  const TimePoint end = calls_.clock().after(kTellFor);
  for (uint32_t tries = 0;; ++tries) {
    co_await replies.rest();
    std::vector<NodeId> told = replies.who(said_yes);
    // A change of the layout settles the fences itself.
    if (told.size() == replies.asked() || calls_.epoch() != at->epoch || !calls_.in_time(end))
      break;
    const bool goes_on = co_await scope_.sleep(calls_.clock(), kTellAgain.pause(tries));
    if (!goes_on) break;
    const std::string head = encode_request(request);
    Replies again;
    for (const Replies::Answer& one : replies.answers())
      if (!said_yes(one.reply))
        calls_.ask(again, one.from, head, calls_.clock().after(kTellWithin));
    replies = std::move(again);
  }
  --owed_;
}

}  // namespace covey
