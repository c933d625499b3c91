#include "store/register/writer.h"

#include <algorithm>
#include <utility>

#include "base/core/check.h"
#include "base/core/log.h"
#include "base/core/seeded_bug.h"
#include "store/register/attachments.h"
#include "store/register/full_quorum.h"

namespace covey {

namespace {

constexpr Duration kAcceptStep = std::chrono::milliseconds(1500);
// A guard that fails costs the ballot and five round trips, and the next one would fail, too.
constexpr Duration kGuardPause = std::chrono::seconds(30);

bool said_nack(const Reply& reply) { return reply.answer == Answer::kNack; }

// Of a row that this replica did not take.
SendResult refused_here(SendResult result, Reply own, Holdings& holdings) {
  switch (own.answer) {
    case Answer::kNack:
      holdings.saw(own.promised);
      result.sending = Sending::kRefused;
      break;
    case Answer::kFloor:
      result.sending = Sending::kFloor;
      result.floor = own.floor;
      break;
    case Answer::kStale: result.sending = Sending::kStale; break;
    default: result.error = {own.code, std::move(own.message), std::move(own.detail)};
  }
  return result;
}

// Of a row that no quorum took in time.
SendResult without_quorum(SendResult result, const Replicas& at, const Replies& replies) {
  // A refusal alone does not say that a replica has never had the row: another copy of the Accept
  // may have come first, or a reader's relay of the row, and a later row taken its place since.
  const std::vector<NodeId> without = replies.who([](const Reply& reply) {
    return said_nack(reply) && (reply.never || SEEDED_BUG("register-refusal-is-absence"));
  });
  result.only_here =
      std::ranges::all_of(at.others, [&](const NodeId& node) { return has_node(without, node); });
  for (const auto& [node, reply] : replies.answers())
    if (reply.answer == Answer::kFloor) result.floor = reply.floor;
  result.sending = result.floor == Rank{} ? Sending::kInDoubt : Sending::kFloor;
  return result;
}

void address_to(const Replicas& at, AcceptRequest& accept) {
  accept.epoch = at.epoch;
  accept.entry.committed = at.alone();  // one replica: whoever sees it waits until it is durable
  accept.entry.companions.clear();
  for (Companion& one : accept.companions) {
    one.entry.rank = accept.entry.rank;
    one.entry.committed = accept.entry.committed;
    accept.entry.companions.push_back(one.name);
  }
}

// An Accept's time limit is set before a stall is known. Giving up then would leave the write in
// doubt, so it is sent again while a replica that has not answered reports a slow disk.
bool repeat_for_slow_disks(ReplicaCalls& calls, const Replicas& at, const AcceptRequest& accept,
                           Replies& replies, TimePoint& until, TimePoint deadline) {
  const auto refused = [](const Reply& reply) {
    return !said_yes(reply) && reply.answer != Answer::kError;
  };
  const std::vector<NodeId> agreed = replies.who(said_yes);
  const auto is_slow = [&](const NodeId& node) {
    return !has_node(agreed, node) && calls.topology().disk_wait(node).any > Duration(0);
  };
  if (calls.clock().now() < until || !calls.in_time(deadline) || !replies.who(refused).empty() ||
      std::ranges::none_of(at.all, is_slow))
    return false;
  until = calls.within(at, kAcceptStep, deadline);
  const SentUnder under{accept.key.partition, accept.entry.rank.ballot};
  for (const NodeId& node : at.others)
    if (!has_node(agreed, node)) calls.ask(replies, node, encode_request(accept), until, under);
  return true;
}

Task<SendResult> report_outcome(Task<SendResult> write, WriteObserver::OnOutcome on_outcome) {
  SendResult sent = co_await std::move(write);
  on_outcome(sent.sending);
  co_return sent;
}

}  // namespace

Task<SendResult> RowWriter::replicate(AcceptRequest&& accept, TimePoint deadline,
                                      OnStored on_stored) {
  WriteObserver::OnOutcome on_outcome = observer_.on_send(accept);
  Task<SendResult> write = send(std::move(accept), deadline, std::move(on_stored));
  if (!on_outcome) return write;
  return report_outcome(std::move(write), std::move(on_outcome));
}

Task<SendResult> RowWriter::send(AcceptRequest accept, TimePoint deadline, OnStored on_stored) {
  SendResult result;
  result.rank = accept.entry.rank;
  const PartitionId partition = accept.key.partition;
  auto placed = calls_.replicas(partition);
  if (!placed) co_return result;
  const ReplicasRef at = std::move(*placed);
  address_to(*at, accept);
  const bool guarded = !accept.guard.empty();
  Acceptor::Outcome own;
  if (!guarded || SEEDED_BUG("register-guarded-holder-first")) {
    own = replica_.decide(accept);
    // One rank names one row for ever: a fresh rank cannot stand here already.
    CHECK(!said_yes(own.reply) || !own.batch.empty() || SEEDED_BUG("register-boot-reused"));
  } else if (auto fenced = replica_.acceptor().fenced(partition, accept.fence)) {
    own = std::move(*fenced);
  }
  if (!said_yes(own.reply))
    co_return refused_here(std::move(result), std::move(own.reply), holdings_);
  if (at->alone() && !guarded) {
    const Reply done = co_await replica_.finish(std::move(own));
    result.sending = done.answer == Answer::kYes ? Sending::kChosen : Sending::kFailed;
    result.error = Error{done.code, done.message, done.detail};
    co_return result;
  }
  // First here: a full disk says so before it takes anything, and then nobody else need hear of it.
  Replies replies;
  if (!guarded || SEEDED_BUG("register-guarded-holder-first"))
    calls_.ask_self(replies, std::move(own));
  if (const Reply* mine = replies.from(calls_.self()); mine && mine->answer == Answer::kError) {
    pause_guards(partition);
    result.sending = Sending::kNotSent;
    result.error = Error{mine->code, mine->message, mine->detail};
    // The next attempt gets a new rank: the observer may pass this one while the attachments are
    // stored.
    Status stored;
    if (mine->code == ErrorCode::kTooLarge && accept.repair)
      stored = co_await replica_.store_singly(partition, accept.attachments);
    if (!stored) result.error = std::move(stored).error();
    if (mine->code == ErrorCode::kNoSpace || mine->code == ErrorCode::kOverloaded ||
        mine->code == ErrorCode::kTooLarge)
      co_return result;
    holdings_.drop(partition, result.rank.ballot);
  }
  TimePoint until = calls_.within(*at, kAcceptStep, deadline);
  calls_.ask_others(replies, *at, accept, until, {partition, result.rank.ballot});
  bool waits = true;
  if (guarded) waits = co_await pass_guard(at, accept, replies, until);
  while (waits && !at->sets.quorum(replies.who(said_yes))) {
    if (on_stored && (has_node(replies.who(said_yes), calls_.self()) ||
                      SEEDED_BUG("register-answer-before-stored")))
      std::exchange(on_stored, {})(named_in(replies.answers()));
    if (!replies.who(said_nack).empty()) until = calls_.within(kAfterNack, until);
    waits = co_await calls_.more(replies, until);
    if (!waits && !guarded)
      waits = repeat_for_slow_disks(calls_, *at, accept, replies, until, deadline);
  }
  if (const NodeMask named = named_in(replies.answers()); waits && named != 0) {
    if (SEEDED_BUG("lease-committed-early")) notices_.add(accept.key, accept.entry);
    Majority majority{replies.who(said_yes), named};
    waits =
        co_await await_lease_holders(calls_, at, partition, std::move(majority), replies, deadline);
  }
  if (!waits) {
    result = without_quorum(std::move(result), *at, replies);
    if (!replies.who(is_stale).empty()) co_await raise_fence(partition, accept.fence);
    co_return result;
  }
  result.sending = Sending::kChosen;
  notices_.add(accept.key, accept.entry);
  co_return result;
}

// The row must not stand here before: a reader or the next holder would send it on without a guard.
Task<bool> RowWriter::pass_guard(ReplicasRef at, AcceptRequest accept, Replies replies,
                                 TimePoint until) {
  const SentUnder under{accept.key.partition, accept.entry.rank.ballot};
  auto refused = [](const Reply& reply) {
    return reply.answer != Answer::kError || reply.code == ErrorCode::kConflict;
  };
  for (TimePoint patience = until; replies.who(said_yes).empty();) {
    if (!replies.who(refused).empty()) patience = calls_.within(kAfterNack, patience);
    const bool arrived = co_await calls_.more(replies, patience);
    if (arrived) continue;
    pause_guards(under.partition);
    co_return false;
  }
  // Only one other replica gets the block at once. The third need not wait for its copy.
  const bool others_wait = std::exchange(accept.guard, {}).block.has_value();
  for (const NodeId& node : at->others) {
    const Reply* reply = replies.from(node);
    if (reply ? reply->code == ErrorCode::kConflict : others_wait)
      calls_.ask(replies, node, encode_request(accept), until, under);
  }
  Acceptor::Outcome own = replica_.decide(accept);
  const bool taken = said_yes(own.reply);
  calls_.ask_self(replies, std::move(own));
  // The holder's replica has every row of its ballot: the observer and learn_here() rely on that.
  if (const Reply* mine = replies.from(calls_.self()); !taken || (mine && !said_yes(*mine))) {
    holdings_.drop(under.partition, under.ballot);
    pause_guards(under.partition);
  }
  co_return true;
}

void RowWriter::pause_guards(PartitionId partition) {
  no_guards_until_[partition] = calls_.clock().after(kGuardPause);
}

bool RowWriter::may_guard(PartitionId partition) const {
  const auto at = calls_.replicas(partition);
  if (!at || !is_quorum_far(calls_.topology(), **at) || replica_.behind()) return false;
  const auto pause = no_guards_until_.find(partition);
  if (pause != no_guards_until_.end() && calls_.clock().now() < pause->second) return false;
  return std::ranges::all_of(
      (*at)->others, [&](const NodeId& node) { return (*at)->sets.quorum({calls_.self(), node}); });
}

bool RowWriter::knows_fence(PartitionId partition, const Ballot& ballot, const Fence& fence) const {
  if (fence.bucket.is_zero()) return true;
  const auto learnt = fences_learnt_.find({partition, fence.bucket});
  return learnt != fences_learnt_.end() && learnt->second == ballot;
}

Task<Status> RowWriter::learn_fence(RegisterKey key, Ballot ballot, Fence fence,
                                    TimePoint deadline) {
  constexpr size_t kFencesLearntMax = 65'536;
  const PartitionId partition = key.partition;
  CO_TRY(const ReplicasRef at, calls_.replicas(partition));
  ReadRequest request;
  request.want = Want::kRank;
  request.key = std::move(key), request.fence = fence;
  Replies replies;
  Status asked;
  if (!at->alone())
    asked =
        co_await calls_.on_quorum(at, request, calls_.within(*at, kAcceptStep, deadline), replies);
  if (asked.is(ErrorCode::kStale)) co_await raise_fence(partition, fence);
  if (!asked) co_return asked;
  if (fences_learnt_.size() >= kFencesLearntMax) fences_learnt_.clear();
  fences_learnt_[{partition, fence.bucket}] = ballot;
  co_return Status();
}

// Others know of a newer generation of the bucket. The fence did not reach this replica: it would
// go on to take rows that no quorum takes, and gateways would never hear that the bucket has
// changed.
Task<void> RowWriter::raise_fence(PartitionId partition, Fence missed) {
  FenceRequest request;
  request.key.partition = partition;
  request.fence = missed;
  ++request.fence.generation;
  const Reply done = co_await replica_.answer(request);
  if (done.answer != Answer::kYes)
    log_debug("cannot update the bucket generation on this replica: {}", done.message);
}

Task<Result<std::vector<Attachment>>> RowWriter::attachments_of(PartitionId partition,
                                                                const KeyState& state,
                                                                TimePoint deadline) {
  std::vector<Attachment> attachments;
  CO_TRY(ReplicasRef at, calls_.replicas(partition));
  std::vector<AttachmentName> names = state.entry.names;
  for (const Companion& one : state.companions)
    names.insert(names.end(), one.entry.names.begin(), one.entry.names.end());
  for (const AttachmentName& name : names) {
    AttachmentSearch search;
    auto value = co_await look_for_attachment(calls_, at, partition, name.owner, name.suffix,
                                              deadline, search);
    if (value) {
      attachments.push_back({name.owner, name.suffix, Blob::own(std::move(*value))});
    } else if (search.without.size() < at->all.size()) {
      // Whoever had the row, and with it what it names, may just have gone: written again without,
      // the row would be chosen with its data on that one replica.
      co_return std::unexpected<Error>(std::move(value.error()));
    }
  }
  co_return attachments;
}

Task<SendResult> RowWriter::recommit(RegisterKey key, KeyState state, Ballot ballot, Fence fence,
                                     TimePoint deadline) {
  SendResult result;
  auto attachments = co_await attachments_of(key.partition, state, deadline);
  if (!attachments) {
    result.error = std::move(attachments.error());
    co_return result;
  }
  AcceptRequest rows;  // what the Accept will look up
  rows.key = key, rows.fence = fence, rows.entry = state.entry, rows.companions = state.companions;
  Status loaded = co_await calls_.load_as_holder(rows, deadline);
  if (!loaded) {
    result.error = std::move(loaded).error();
    co_return result;
  }
  const std::optional<Rank> rank = holdings_.next_rank(key.partition, ballot);
  if (!rank) {
    result.sending = Sending::kRefused;
    co_return result;
  }
  observer_.on_recommit(key, *rank, state);
  AcceptRequest accept;
  accept.entry = std::move(state.entry);
  if (!state.present) accept.entry.tombstone = true;
  accept.entry.rank = *rank;
  accept.companions = std::move(state.companions);
  accept.attachments = std::move(*attachments);
  accept.fence = fence;
  accept.repair = true;
  KeyState again = state_after(accept.entry);
  accept.key = key;
  result = co_await replicate(std::move(accept), deadline);
  if (result.sending == Sending::kChosen) {
    holdings_.learnt.keep(register_store_key(key), std::move(again));
  } else if (result.sending != Sending::kNotSent) {
    holdings_.drop(key.partition, ballot);
    holdings_.saw(result.floor.ballot);
  }
  co_return result;
}

Task<Attempt<void>> RowWriter::commit(RegisterKey key, KeyState& state, Ballot ballot,
                                      TimePoint deadline) {
  SendResult sent = co_await recommit(std::move(key), state, ballot, Fence{}, deadline);
  if (sent.sending == Sending::kNotSent) co_return try_again(std::move(sent.error));
  if (sent.sending != Sending::kChosen)
    co_return try_again({ErrorCode::kUnavailable, std::move(sent.error.message), {}});
  state.present = state.chosen = state.on_quorum = true;
  state.entry.rank = sent.rank;
  state.companions.clear();
  co_return Attempt<void>();
}

}  // namespace covey
