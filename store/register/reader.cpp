#include "store/register/reader.h"

#include <algorithm>

#include "base/core/seeded_bug.h"
#include "store/register/attachments.h"
#include "store/register/full_quorum.h"

namespace covey {

namespace {

constexpr Duration kRetryPause = std::chrono::milliseconds(5);
constexpr Duration kReadStep = std::chrono::milliseconds(1000);
constexpr Duration kHedgeAfter = std::chrono::milliseconds(10);

bool is_corrupt(const Reply& reply) {
  return reply.answer == Answer::kError && reply.code == ErrorCode::kCorrupt;
}

// A quorum at this site settles a difference sooner than a far replica answers.
bool near_ones_answered(const Topology& topology, const Replicas& at, const Replies& replies) {
  if (replies.answers().size() < 2 || !spans_sites(topology)) return false;
  std::vector<NodeId> near = at.all;
  std::erase_if(near, [&](const NodeId& node) { return is_far(topology, node); });
  return at.sets.quorum(near) && std::ranges::all_of(near, [&](const NodeId& node) {
           return replies.from(node) && said_yes(*replies.from(node));
         });
}

}  // namespace

Task<Result<ReadResult>> KeyReader::read(RegisterKey key, bool with_inline, Fence fence,
                                         TimePoint deadline) {
  Error error = no_quorum();
  Wanted wanted{std::move(key), with_inline, fence, deadline};
  for (int tries = 0; calls_.in_time(deadline); ++tries) {
    if (tries > 0) co_await calls_.pause(kRetryPause);
    CO_TRY(ReplicasRef at, calls_.replicas(wanted.key.partition));
    if (at->alone()) {
      ReadRequest request;
      request.key = wanted.key, request.fence = wanted.fence;
      request.want = with_inline ? Want::kRowInline : Want::kRow;
      Reply reply = co_await replica_.answer(request);
      if (!said_yes(reply) && at->epoch != calls_.epoch()) continue;
      if (is_stale(reply)) co_return bucket_changed();
      if (!said_yes(reply)) co_return fail(reply.code, reply.message, reply.detail);
      co_return co_await result_of(std::move(wanted), std::move(reply));
    }
    auto result = co_await read_once(wanted, at);
    if (result) co_return std::move(*result);
    if (!result.error().again) co_return std::unexpected<Error>(std::move(result.error().error));
    wanted.first_try = false;
    error.code = result.error().error.code;
    error.detail = result.error().error.detail;
  }
  co_return std::unexpected<Error>(std::move(error));
}

Task<Result<ReadResult>> KeyReader::read_left(RegisterKey key, bool with_inline, Fence fence,
                                              TimePoint deadline) {
  const TimePoint until = calls_.within(kReadStep, deadline);
  CO_TRY(ReplicasRef at, calls_.replicas_for_looking(key.partition));
  ReadRequest request;
  request.epoch = at->epoch;
  request.key = key;
  request.fence = fence;
  request.want = with_inline ? Want::kRowInline : Want::kRow;
  const std::string head = encode_request(request);
  Replies replies;
  for (const NodeId& node : at->others)
    if (calls_.healthy(node)) calls_.ask(replies, node, head, until);
  if (at->self_in) calls_.ask_self(replies, request);
  while (!replies.complete()) {
    bool arrived = co_await calls_.more(replies, until);
    if (!arrived) break;
  }
  if (!replies.who(is_stale).empty()) co_return bucket_changed();
  if (replies.who(said_yes).empty()) {
    const bool corrupt = !replies.who(is_corrupt).empty();
    co_return fail(corrupt ? ErrorCode::kCorrupt : ErrorCode::kUnavailable,
                   "none of the nodes that store this data are responding");
  }
  const Judged judged = judge(*at, replies);
  Reply highest;
  for (auto& [node, reply] : replies.answers())
    if (!judged.missing && node == judged.highest_at) highest = std::move(reply);
  Wanted wanted{std::move(key), with_inline, fence, deadline};
  co_return co_await result_of(std::move(wanted), std::move(highest));
}

KeyReader::Judged KeyReader::judge(const Replicas& at, const Replies& replies) {
  Judged judged;
  for (const auto& [node, reply] : replies.answers()) {
    if (!said_yes(reply) || !reply.present) continue;
    if (!judged.missing && reply.entry.rank <= judged.rank) continue;
    judged.missing = false;
    judged.rank = reply.entry.rank;
    judged.highest_at = node;
  }
  // A committed tombstone that is the highest says the same as a missing row: other replicas may
  // have collected it. An uncommitted one does not.
  bool gone = false;
  for (const auto& [node, reply] : replies.answers())
    gone = gone || (said_yes(reply) && !judged.missing && reply.entry.rank == judged.rank &&
                    reply.entry.tombstone && reply.entry.committed);
  for (const auto& [node, reply] : replies.answers()) {
    if (!said_yes(reply)) continue;
    const bool same = reply.present != judged.missing && reply.entry.rank == judged.rank;
    judged.committed = judged.committed || (same && reply.entry.committed);
    if (same || (gone && !reply.present)) judged.agree.push_back(node);
  }
  judged.named = named_in(replies.answers());
  const bool full = judged.missing || judged.committed || at.covers(judged.named, judged.agree) ||
                    SEEDED_BUG("lease-plain-read");
  judged.decided = full && at.sets.quorum(judged.agree);
  if (gone && judged.decided) judged.missing = true;
  return judged;
}

Task<Attempt<ReadResult>> KeyReader::read_once(Wanted wanted, ReplicasRef at) {
  const TimePoint until = calls_.within(*at, kReadStep, wanted.deadline);
  const Want full = wanted.with_inline ? Want::kRowInline : Want::kRow;
  ReadRequest request;
  request.epoch = at->epoch;
  request.key = wanted.key;
  request.fence = wanted.fence;
  request.want = full;
  const std::vector<NodeId> order = calls_.nearest(*at);
  const bool here = order[0] == calls_.self();
  Replies replies;
  // Others are asked before self: their answers travel while this node looks.
  if (!here) calls_.ask(replies, order[0], encode_request(request), until);
  request.want = Want::kRank;
  const std::string head = encode_request(request);
  size_t asked = 1;
  auto ask_until = [&](size_t count) {
    for (; asked < count; ++asked) calls_.ask(replies, order[asked], head, until);
  };
  ask_until(at->sets.next.empty() ? order.size() / 2 + 1 : order.size());
  request.want = full;
  if (here) calls_.ask_self(replies, request);

  const TimePoint hedge = calls_.clock().after(kHedgeAfter);
  Judged judged;
  while (true) {
    if (!replies.who(is_stale).empty()) co_return bucket_changed();
    judged = judge(*at, replies);
    const bool all = asked == order.size();
    if (judged.decided || (all && replies.complete()) ||
        (wanted.first_try && near_ones_answered(calls_.topology(), *at, replies)))
      break;
    bool arrived = false;  // no co_await inside a condition: GCC 12 miscompiles it
    if (!replies.complete()) arrived = co_await calls_.more(replies, all ? until : hedge);
    if (!arrived && all) break;
    if (!arrived) ask_until(order.size());
  }
  if (!judged.missing) holdings_.heard(wanted.key, judged.rank.ballot);
  if (!judged.decided) {
    if (!at->sets.quorum(replies.who(said_yes))) {
      const std::vector<NodeId> corrupt = replies.who(is_corrupt);
      if (corrupt.empty()) co_return try_again(no_quorum());
      co_return try_again({ErrorCode::kCorrupt, {}, replies.from(corrupt.front())->detail});
    }
    const RegisterTable* table = tables_.find(wanted.key.table);
    if (!table || !table->head_of(wanted.key.key))
      co_return co_await relay(std::move(wanted), at, std::move(judged));
    // A companion goes nowhere without its head: the holder settles both. One that is committed
    // stands as it is.
    if (!judged.committed) {
      (void)co_await router_.settle(std::move(wanted.key), below(judged.rank), until);
      co_return try_again();
    }
  }
  // A crash may have taken the mark that this replica's row is committed; what waits for it (space
  // to be given back) would wait for ever.
  const Reply* own = replies.from(calls_.self());
  const bool unmarked = own && said_yes(*own) && own->present && !own->entry.committed &&
                        own->entry.rank == judged.rank;
  if (unmarked && !judged.missing) notices_.add(wanted.key, own->entry);
  if (judged.missing) {
    ReadResult gone;
    gone.rank = judged.rank;
    co_return gone;
  }
  for (auto& [node, reply] : replies.answers())
    if (reply.has_entry && reply.entry.rank == judged.rank)
      co_return co_await result_of(std::move(wanted), std::move(reply));
  auto reply = co_await fetch(wanted.key, std::move(judged), full, wanted.fence, until);
  if (!reply) co_return std::unexpected<Setback>(std::move(reply.error()));
  co_return co_await result_of(std::move(wanted), std::move(*reply));
}

Task<Result<ReadResult>> KeyReader::result_of(Wanted wanted, Reply reply) {
  ReadResult result;
  if (reply.present) result.rank = reply.entry.rank;
  if (!reply.present || reply.entry.tombstone) co_return std::move(result);
  result.row = std::move(reply.entry.row);
  result.hidden = reply.entry.hidden;
  if (!wanted.with_inline) co_return std::move(result);
  result.attachment = std::move(reply.text);
  if (result.attachment) co_return std::move(result);
  const RegisterTable* table = tables_.find(wanted.key.table);
  std::optional<std::pair<VersionId, std::string>> name;
  if (table) name = table->inline_attachment(*result.row);
  if (!name) co_return std::move(result);
  Result<std::string> body = co_await read_attachment(calls_, wanted.key.partition, name->first,
                                                      name->second, wanted.deadline);
  // Whether it is lost is judged by whoever needs the bytes.
  if (body.is(ErrorCode::kNotFound)) co_return std::move(result);
  CO_TRY(result.attachment, std::move(body));
  co_return std::move(result);
}

Task<Attempt<Reply>> KeyReader::fetch(RegisterKey key, Judged judged, Want want, Fence fence,
                                      TimePoint deadline) {
  ReadRequest request;
  request.epoch = calls_.epoch();
  request.key = std::move(key);
  request.want = want;
  request.fence = fence;
  Reply reply = co_await calls_.ask(judged.highest_at, request, deadline);
  if (!said_yes(reply) || !reply.present || reply.entry.rank != judged.rank) co_return try_again();
  co_return std::move(reply);
}

Task<Attempt<ReadResult>> KeyReader::relay(Wanted wanted, ReplicasRef at, Judged judged) {
  const TimePoint until = calls_.within(*at, kReadStep, wanted.deadline);
  auto found = co_await fetch(wanted.key, judged, Want::kAll, wanted.fence, until);
  if (!found) co_return std::unexpected<Setback>(std::move(found.error()));
  if (!belong(found->entry, found->companions)) co_return try_again();
  if (SEEDED_BUG("register-relay-skipped"))
    co_return co_await result_of(std::move(wanted), std::move(*found));
  AcceptRequest request;
  request.epoch = at->epoch;
  request.key = wanted.key;
  request.entry = found->entry;
  request.entry.committed = false;
  request.repair = true;
  request.companions = std::move(found->companions);
  if (SEEDED_BUG("register-relay-of-head")) {
    request.entry.companions.clear();
    request.companions.clear();
  }
  request.attachments = std::move(found->attachments);
  request.fence = wanted.fence;
  const std::string head = encode_request(request);
  Replies replies;
  auto agrees = [&judged](const NodeId& node) {
    return std::find(judged.agree.begin(), judged.agree.end(), node) != judged.agree.end();
  };
  for (const NodeId& node : at->others)
    if (!agrees(node)) calls_.ask(replies, node, head, until);
  if (at->self_in && !agrees(calls_.self())) calls_.ask_self(replies, request);
  std::vector<NodeId> yes;
  while (true) {
    yes = replies.who(said_yes);
    yes.insert(yes.end(), judged.agree.begin(), judged.agree.end());
    if (at->sets.quorum(yes)) break;
    const bool refused =
        !replies
             .who([](const Reply& reply) {
               return reply.answer == Answer::kNack || reply.answer == Answer::kFloor;
             })
             .empty();
    bool arrived = false;
    if (!refused) arrived = co_await calls_.more(replies, until);
    if (arrived) continue;
    // A higher ballot is promised there: whoever writes this partition settles the key.
    if (refused) (void)co_await router_.settle(std::move(wanted.key), below(judged.rank), until);
    co_return try_again();
  }
  if (const NodeMask named = judged.named | named_in(replies.answers()); !at->covers(named, yes)) {
    Majority majority{std::move(yes), named};
    const bool full = co_await await_lease_holders(calls_, at, wanted.key.partition,
                                                   std::move(majority), replies, wanted.deadline);
    if (!full) co_return try_again();
  }
  notices_.add(wanted.key, request.entry);
  co_return co_await result_of(std::move(wanted), std::move(*found));
}

}  // namespace covey
