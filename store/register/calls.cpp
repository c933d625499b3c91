#include "store/register/calls.h"

#include "store/register/attempt.h"
#include "store/register/damage.h"

namespace covey {

namespace {
constexpr Duration kProbeEvery = std::chrono::milliseconds(500);
constexpr Duration kBackOffMin = std::chrono::milliseconds(3);
// A takeover and a write take three or four round trips.
constexpr int kBackOffRoundTripsMax = 6;

Task<Reply> answer_copy(Replica& replica, std::unique_ptr<Request> request) {
  co_return co_await replica.answer(*request);
}

}  // namespace

void ReplicaCalls::ask_self(Replies& replies, const Request& request) {
  replies.ask(scope_, self_, answer_copy(replica_, copy_request(request)));
}

Task<Reply> ReplicaCalls::call(NodeId to, std::string head, TimePoint deadline, SentUnder under) {
  PeerMessage message;
  message.head = std::move(head);
  auto answer = co_await peers_.call(to, PeerService::kRegister, std::move(message), deadline);
  if (!answer) co_return refusal(answer.error()).reply;
  auto reply = decode_reply(answer->head);
  if (!reply) co_return refusal(reply.error()).reply;
  if (reply->answer == Answer::kNack) {
    holdings_.saw(reply->promised);
    if (under.ballot != Ballot{} && under.ballot < reply->promised)
      holdings_.drop(under.partition, under.ballot);
  }
  co_return std::move(*reply);
}

Task<Reply> ReplicaCalls::ask(NodeId node, const Request& request, TimePoint deadline) {
  if (node != self_) co_return co_await call(node, encode_request(request), deadline);
  co_return co_await await_own(answer_copy(replica_, copy_request(request)), deadline);
}

Task<Reply> ReplicaCalls::await_own(Task<Reply> answer, TimePoint deadline) {
  Replies own;
  own.ask(scope_, self_, std::move(answer));
  while (!own.complete()) {
    if (!in_time(deadline) && topology_.disk_wait(self_).any > Duration(0))
      co_return refusal({ErrorCode::kUnavailable, "a metadata disk is responding too slowly", {}})
          .reply;
    (void)co_await more(own, clock().after(kFailOverAfter));
  }
  co_return std::move(own.answers().front().reply);
}

void ReplicaCalls::ask_others(Replies& replies, const Replicas& at, const Request& request,
                              TimePoint deadline, SentUnder under) {
  // A copy of one encoding would have no spare capacity for the trailer, and be copied again.
  for (const NodeId& node : at.others) ask(replies, node, encode_request(request), deadline, under);
}

Task<Status> ReplicaCalls::on_quorum(ReplicasRef at, Request& request, TimePoint deadline,
                                     Replies replies) {
  request.epoch = at->epoch;
  ask_others(replies, *at, request, deadline);
  if (at->self_in && request.verb() == Verb::kPrepare) {
    ask_self(replies, replica_.decide(request));
  } else if (at->self_in) {
    ask_self(replies, request);
  }
  Error error = no_quorum();
  while (true) {
    for (const auto& [node, reply] : replies.answers()) {
      if (reply.answer == Answer::kStale) co_return bucket_changed();
      if (reply.answer == Answer::kNack) deadline = within(kAfterNack, deadline);
      const bool lasts = reply.code == ErrorCode::kNoSpace || reply.code == ErrorCode::kTooLarge;
      const bool busy =
          reply.code == ErrorCode::kOverloaded && error.code == ErrorCode::kUnavailable;
      if (reply.answer == Answer::kError && (lasts || busy))
        error = Error{reply.code, reply.message, {}};
    }
    if (at->sets.quorum(replies.who(said_yes))) co_return Status();
    bool arrived = co_await more(replies, deadline);
    if (!arrived) co_return std::unexpected<Error>(std::move(error));
  }
}

Task<Status> ReplicaCalls::on_quorum_patiently(ReplicasRef at, Request& request, TimePoint deadline,
                                               Replies replies) {
  while (true) {
    const TimePoint until = extended(deadline);
    Status done = co_await on_quorum(at, request, until, replies);
    if (!done.is(ErrorCode::kUnavailable) || clock().now() < until || !in_time(deadline))
      co_return done;
  }
}

Task<Status> ReplicaCalls::load_as_holder(const Request& request, TimePoint deadline) {
  while (true) {
    const bool loaded = co_await replica_.load(request, clock().after(kFailOverAfter));
    if (loaded) co_return Status();
    const Result<ReplicasRef> at = replicas(request.key.partition);
    if (!at || !in_time(deadline) || first(**at) != self_)
      co_return fail(ErrorCode::kUnavailable, "a metadata disk is responding too slowly",
                     std::string(kSlowMetadata));
  }
}

bool ReplicaCalls::healthy(const NodeId& node) const {
  return node == self_ || (!suspects_.contains(node) && topology_.alive(node));
}

std::vector<NodeId> ReplicaCalls::nearest(const Replicas& at) const {
  return nearest_first(topology_, at.all, [this](const NodeId& node) { return healthy(node); });
}

NodeId ReplicaCalls::first(const Replicas& at) const {
  std::vector<NodeId> by_distance;
  if (!at.alone() && spans_sites(topology_)) by_distance = holder_order(topology_, at);
  for (const bool needs_quick_reads : {true, false})
    for (const NodeId& node : by_distance.empty() ? at.all : by_distance)
      if (healthy(node) && (!needs_quick_reads || topology_.disk_wait(node).read < kFailOverAfter))
        return node;
  for (const NodeId& node : at.all)
    if (!suspects_.contains(node)) return node;
  return at.all.front();
}

void ReplicaCalls::suspect(const NodeId& node) {
  if (node == self_ || scope_.stop_requested() || !suspects_.insert(node).second) return;
  scope_.spawn(probe(node));
}

bool ReplicaCalls::is_reachable(const NodeId& node) const {
  return node == self_ || (!unreachable_.contains(node) && topology_.alive(node));
}

void ReplicaCalls::note_missed_ping(const NodeId& node) {
  suspect(node);
  unreachable_.insert(node);
}

Task<void> ReplicaCalls::probe(NodeId node) {
  const std::string ping = encode_request(PingRequest());
  while (true) {
    bool go_on = co_await scope_.sleep(runtime_.clock, kProbeEvery);
    if (!go_on) break;
    Reply reply = co_await call(node, ping, within(kFailOverAfter));
    if (reply.answer == Answer::kYes) break;
    unreachable_.insert(node);
  }
  suspects_.erase(node);
  unreachable_.erase(node);
}

Task<void> ReplicaCalls::pause(Duration min) {
  Duration random(static_cast<int64_t>(runtime_.rng.below(static_cast<uint64_t>(min.count()))));
  co_await scope_.sleep(runtime_.clock, min + random);
}

Task<void> ReplicaCalls::back_off(TimePoint deadline, Duration step) {
  step = std::max(step, distance(clock().now()).round_trip);
  const Duration most = kBackOffMin + kBackOffRoundTripsMax * step;
  const Duration random(
      static_cast<int64_t>(runtime_.rng.below(static_cast<uint64_t>(most.count()))));
  const Duration left = std::max(extended(deadline) - clock().now(), Duration::zero());
  co_await scope_.sleep(runtime_.clock, std::min(kBackOffMin + random, left));
}

}  // namespace covey
