#include "store/register/router.h"

#include <algorithm>

#include "base/core/seeded_bug.h"
#include "proto/protocol.h"
#include "store/register/damage.h"

namespace covey {

namespace {

constexpr Duration kRouteRetryPause = std::chrono::milliseconds(10);
constexpr Duration kPingEvery = std::chrono::milliseconds(200);
// Two holders that overtake each other must not keep a write from being executed.
constexpr int kBoundProposalsMax = 3;

// What another node may spend on a request: less than is left here, so that its answer arrives.
// That node puts the deadline off by itself if disks are slow.
uint32_t budget_ms(const ReplicaCalls& calls, TimePoint deadline) {
  constexpr Duration kLateBudget = std::chrono::seconds(1);
  const TimePoint now = calls.clock().now();
  const Duration left =
      std::max(deadline, std::min(calls.extended(deadline), now + kLateBudget)) - now;
  return static_cast<uint32_t>(left.count() * 9 / 10 / 1'000'000);
}

}  // namespace

Task<Router::Sent> Router::propose(NodeId to, std::string head, TimePoint deadline,
                                   Replies replies) {
  calls_.ask(replies, to, head, calls_.extended(deadline));
  co_await calls_.more(replies, calls_.within(kFailOverAfter, deadline));
  bool repeated = false;
  while (calls_.in_time(deadline)) {
    if (!replies.answers().empty()) {
      // Slow disks have put the deadline off. The holder knows a proposal that comes again.
      const Reply& first = replies.answers().front().reply;
      if (first.answer != Answer::kError || first.code != ErrorCode::kTimeout ||
          calls_.extended(deadline) == deadline)
        break;
      replies.answers().erase(replies.answers().begin());
      co_await calls_.pause(kPingEvery);
      repeated = true;
      if (replies.answers().empty()) calls_.ask(replies, to, head, calls_.extended(deadline));
      continue;
    }
    // Slow or gone? A holder is left to finish while it answers pings.
    const PingRequest ping;
    Reply pong =
        co_await calls_.call(to, encode_request(ping), calls_.within(kFailOverAfter, deadline));
    if (pong.answer != Answer::kYes) break;
    if (replies.answers().empty())
      co_await calls_.more(replies, calls_.within(kPingEvery, deadline));
  }
  Sent sent;
  sent.delivered = true;
  if (replies.answers().empty()) co_return sent;
  Reply& reply = replies.answers().front().reply;
  bool lost = reply.answer == Answer::kError &&
              (reply.code == ErrorCode::kTimeout || reply.code == ErrorCode::kCancelled ||
               reply.code == ErrorCode::kCorrupt);
  // The refusal of a repetition says nothing of the first proposal.
  lost = lost || (repeated && reply.answer == Answer::kError &&
                  (reply.code == ErrorCode::kUnavailable || reply.code == ErrorCode::kOverloaded));
  if (!lost && reply.answer == Answer::kError && reply.code == ErrorCode::kUnavailable)
    sent.delivered = false;
  sent.answered = !lost && sent.delivered;
  sent.reply = std::move(reply);
  co_return sent;
}

// 0: not known, or another process may have taken its place since.
uint32_t Router::boot_of(const NodeId& node, uint64_t connection) const {
  auto known = boots_.find(node);
  const bool same =
      known != boots_.end() && connection != 0 && known->second.connection == connection;
  return same ? known->second.boot : 0;
}

ProposeRequest Router::proposal_of(const RegisterKey& key, const Mutation& mutation, uint32_t epoch,
                                   bool bound, TimePoint deadline) {
  ProposeRequest request;
  request.epoch = epoch;
  request.key = key;
  request.operation = mutation.operation;
  request.body = mutation.body;
  request.attachments = mutation.attachments;
  request.fence = mutation.fence;
  request.block = mutation.block;
  request.budget_ms = budget_ms(calls_, deadline);
  if (bound && topology_.layout()->level >= kSlowLinesLevel && holder_.can_find(key, mutation))
    request.up_to = ranks_[key.partition].ballot;
  return request;
}

Task<Result<std::string>> Router::mutate(RegisterKey key, Mutation mutation, TimePoint deadline) {
  int refused = 0;  // for the ballot that the proposal named
  while (calls_.in_time(deadline)) {
    CO_TRY(ReplicasRef at, calls_.replicas(key.partition));
    NodeId to = calls_.first(*at);
    if (to == calls_.self()) {
      if (replica_.behind()) co_await replica_.relief(deadline);
      auto done = co_await holder_.execute(key, mutation, deadline);
      if (!done && done.error().detail == kSlowMetadata) continue;
      // Nothing was written, and the new layout may name another holder.
      if (done.is(ErrorCode::kUnavailable) && calls_.epoch() != at->epoch) continue;
      if (done || done.error().detail != kDamagedPromise) co_return done;
      auto other = std::find_if(at->others.begin(), at->others.end(),
                                [this](const NodeId& node) { return calls_.healthy(node); });
      if (other == at->others.end()) co_return fail(done.error().code, done.error().message);
      to = *other;
    }
    ProposeRequest request =
        proposal_of(key, mutation, at->epoch, refused < kBoundProposalsMax, deadline);
    const Rank known = request.up_to ? ranks_[key.partition] : Rank();
    const std::optional<NodeId> partner = far_.partner_of(to, *at);
    request.wants_stored = partner.has_value();
    if (partner && !holder_.is_blind(key, mutation))
      request.near = co_await far_.learn(*partner, key, ranks_[key.partition].ballot);
    const uint64_t connection = peers_.connection(to);
    request.from_boot = boot_;
    request.to_boot = boot_of(to, connection);
    request.number = ++proposals_;
    Replies replies;
    if (partner) far_.begin(request.number, {to, *partner, at->epoch, mutation.fence, replies});
    Sent sent = co_await propose(to, encode_request(request), deadline, std::move(replies));
    far_.end(request.number);
    const bool restarted = sent.answered && sent.reply.answer == Answer::kBoot;
    if (restarted) boots_[to] = {sent.reply.epoch, connection};
    // It has begun anew since it was asked. A copy may have reached it before, and what it did then
    // is not known; unless nobody would have heeded a request to a boot not known.
    const bool another = restarted || (!sent.delivered && peers_.connection(to) != connection);
    bool in_doubt = another && request.to_boot != 0 && !SEEDED_BUG("register-proposal-anew");
    if (!in_doubt && !sent.answered) calls_.suspect(to), in_doubt = sent.delivered;
    if (in_doubt && request.up_to == Ballot{}) continue;  // no holder executes that
    if (in_doubt) {
      auto look_up = convert_request<LookUpRequest>(request);
      look_up.above = known;
      auto found = co_await look_elsewhere(at, to, std::move(look_up), deadline);
      if (found.is(ErrorCode::kConflict)) continue;
      co_return found;
    }
    if (restarted) continue;
    if (sent.answered) {
      Reply& reply = sent.reply;
      if (reply.answer == Answer::kNack) {
        heard(key.partition, {reply.promised, 0}), ++refused;
        continue;
      }
      if (reply.answer == Answer::kYes) {
        heard(key.partition, reply.floor);
        co_return reply.text.value_or(std::string());
      }
      if (reply.answer == Answer::kStale) co_return bucket_changed();
      if (reply.answer == Answer::kError)
        co_return fail(reply.code, std::move(reply.message), std::move(reply.detail));
    }
    // It did nothing: its layout is another one, or it is gone.
    co_await calls_.pause(kRouteRetryPause);
  }
  co_return fail(ErrorCode::kUnavailable,
                 "none of the replicas that accept writes for this key responded");
}

// The holder's answer was lost, so the operation is looked for. Errors: those of Holder::find.
Task<Result<std::string>> Router::look_elsewhere(ReplicasRef at, NodeId tried,
                                                 LookUpRequest request, TimePoint deadline) {
  for (const NodeId& node : at->all) {
    if (node == tried || !calls_.healthy(node)) continue;
    if (calls_.clock().now() >= calls_.extended(deadline)) break;
    if (node == calls_.self()) {
      Mutation mutation;
      mutation.operation = request.operation;
      mutation.body = request.body;
      mutation.fence = request.fence;
      co_return co_await holder_.find(request.key, std::move(mutation), request.above, deadline);
    }
    request.budget_ms = budget_ms(calls_, deadline);
    Sent sent = co_await propose(node, encode_request(request), deadline);
    if (!sent.answered) continue;
    Reply& reply = sent.reply;
    if (reply.answer == Answer::kYes) co_return reply.text.value_or(std::string());
    if (reply.answer == Answer::kError && reply.code == ErrorCode::kUnknownOutcome) break;
    if (reply.answer == Answer::kError && reply.code == ErrorCode::kConflict)
      co_return fail(reply.code, std::move(reply.message));
  }
  co_return fail(
      ErrorCode::kUnknownOutcome,
      "the node handling the write stopped responding; read the key to check the outcome");
}

Task<Status> Router::settle(RegisterKey key, Rank above, TimePoint deadline) {
  CO_TRY(ReplicasRef at, calls_.replicas(key.partition));
  const NodeId to = calls_.first(*at);
  if (to == calls_.self()) co_return co_await holder_.settle(std::move(key), above, deadline);
  SettleRequest request;
  request.epoch = at->epoch;
  request.key = std::move(key);
  request.above = above;
  const Duration left = deadline - calls_.clock().now();
  request.budget_ms = static_cast<uint32_t>(std::max<int64_t>(left.count() / 1'000'000, 1));
  Reply reply =
      co_await calls_.call(to, encode_request(request), calls_.within(kFailOverAfter, deadline));
  if (reply.answer == Answer::kYes) co_return Status();
  if (reply.answer != Answer::kError)
    co_return fail(ErrorCode::kUnavailable, "the partition leader is using a different layout");
  if (reply.code == ErrorCode::kTimeout) calls_.suspect(to);
  co_return fail(reply.code == ErrorCode::kNoSpace ? reply.code : ErrorCode::kUnavailable,
                 reply.message);
}

}  // namespace covey
