#include "cluster/layout/layout_register.h"

#include <xxhash.h>

#include <algorithm>

#include "base/core/human.h"
#include "base/core/log.h"
#include "base/core/seeded_bug.h"

namespace covey {
namespace {

std::string describe(const LayoutState& state, bool was_joint) {
  std::string text = "layout epoch " + std::to_string(state.epoch) + ": " +
                     human_count(state.current.members.size(), "node");
  if (state.joint()) text += ", changing to " + std::to_string(state.next->members.size());
  if (was_joint && !state.joint()) text += " (change complete)";
  return text;
}

}  // namespace

LayoutRegister::LayoutRegister(Runtime runtime, Kv& kv, LayoutCalls& calls, NodeId self)
    : runtime_(runtime), kv_(kv), calls_(calls), self_(self) {}

Status LayoutRegister::load() {
  TRY(auto stored, load_layout(kv_));
  if (!stored) return {};
  if (stored->level > knows_level_)
    return std::unexpected<Error>(outdated_release(stored->level, knows_level_));
  bytes_ = encode_layout_state(*stored);
  digest_ = XXH3_64bits(bytes_.data(), bytes_.size());
  // Rows written while joint count as well after a restart: that errs on the safe side.
  TRY(empty_at_adoption_, data_empty(kv_));
  state_ = std::make_shared<const LayoutState>(std::move(*stored));
  return {};
}

void LayoutRegister::on_adopt(std::function<void(const LayoutState&)> callback) {
  on_adopt_.push_back(std::move(callback));
}

Task<Status> LayoutRegister::bootstrap(LayoutState first) {
  CHECK(!state_);
  co_return co_await adopt(std::move(first));
}

Task<Status> LayoutRegister::adopt(LayoutState chosen) {
  co_await turn_.acquire();
  Status done = co_await adopt_in_turn(std::move(chosen));
  turn_.release();
  co_return done;
}

Task<Status> LayoutRegister::adopt_in_turn(LayoutState chosen) {
  if (state_ && state_->cluster != chosen.cluster && !chosen.recovers(*state_, self_))
    co_return fail(ErrorCode::kDenied, "this node belongs to cluster " + state_->cluster.hex() +
                                           ", not " + chosen.cluster.hex() +
                                           "; clusters cannot be merged");
  if (state_ && chosen.epoch <= state_->epoch) co_return Status();
  if (chosen.level > knows_level_)
    co_return std::unexpected<Error>(outdated_release(chosen.level, knows_level_));
  co_await load_layout_rows(kv_);
  CO_TRY(PartitionSet leaving, co_await enter_and_leave(chosen));
  CO_TRY_STATUS(co_await store_layout(kv_, chosen, std::move(leaving)));

  // From here to the end is one turn of the loop: no row can be accepted in between, so that
  // 'empty' means empty of everything accepted under a lower epoch.
  bool was_joint = state_ && state_->joint();
  if (state_ && state_->cluster != chosen.cluster)
    log_warn("this cluster was recovered; its ID is now {} (previously {})", chosen.cluster.hex(),
             state_->cluster.hex());
  bytes_ = encode_layout_state(chosen);
  digest_ = XXH3_64bits(bytes_.data(), bytes_.size());
  auto fresh = std::make_shared<const LayoutState>(std::move(chosen));
  for (const auto& callback : on_adopt_) callback(*fresh);
  Result<bool> empty = data_empty(kv_);
  empty_at_adoption_ = empty && *empty;
  state_ = std::move(fresh);
  log_info("{}", describe(*state_, was_joint));
  co_return Status();
}

// A partition whose tenure here is another than before starts empty; one that is not this node's
// any more is to be purged. Returns what is to be purged then.
Task<Result<PartitionSet>> LayoutRegister::enter_and_leave(const LayoutState& chosen) {
  CO_TRY(PartitionSet leaving, load_leaving(kv_));
  std::vector<PartitionId> enters;
  for (PartitionId p = 0; state_ && p < chosen.current.partitions(); ++p) {
    auto before = state_->tenure(p, self_), now = chosen.tenure(p, self_);
    if (now && before != now) enters.push_back(p);
    if (before && !now) leaving.insert(p);
  }
  if (SEEDED_BUG("layout-tenure-ignored")) enters.clear();
  for (PartitionId p : enters) leaving.erase(p);
  if (!enters.empty() && enter_) {
    CO_TRY_STATUS(co_await enter_(std::move(enters)));
  }
  co_return std::move(leaving);
}

LayoutReply LayoutRegister::own_state() const {
  return {LayoutAnswer::kState, bytes_, {}, empty_at_adoption_};
}

Task<Result<PeerMessage>> LayoutRegister::serve(NodeId from, PeerMessage request) {
  CO_TRY(LayoutRequest asked, decode_layout_request(request.head));
  const LayoutAsk ask = asked.ask;
  const std::string base = asked.base;
  std::string value = asked.value;
  co_await turn_.acquire();
  Result<LayoutReply> reply = co_await answer(std::move(asked));
  turn_.release();
  if (!reply) co_return std::unexpected<Error>(std::move(reply).error());
  // Outside the turn, since it may take a while: nobody's vote waits for it.
  bool report = ask == LayoutAsk::kReport || ask == LayoutAsk::kSizes || ask == LayoutAsk::kLeaving;
  if (report && reporter_ && reply->state == base) {
    CO_TRY(reply->detail, co_await reporter_(ask, std::move(value)));
  }
  PeerMessage message;
  message.head = encode(*reply);
  co_return message;
}

Task<Result<LayoutReply>> LayoutRegister::answer(LayoutRequest request) {
  if (request.ask == LayoutAsk::kGet) co_return own_state();
  CO_TRY(LayoutState base, decode_layout_state(request.base));
  const uint32_t epoch = base.epoch;
  CO_TRY_STATUS(co_await adopt_in_turn(std::move(base)));
  co_await load_layout_rows(kv_);
  bool votes = request.ask == LayoutAsk::kPrepare || request.ask == LayoutAsk::kAccept;
  if (request.ask == LayoutAsk::kEmpty && !state_->joint()) {
    LayoutReply reply = own_state();
    CO_TRY(reply.flag, data_empty(kv_));
    co_return reply;
  }
  if (!votes || state_->epoch != epoch) co_return own_state();
  CO_TRY(LayoutState value, decode_layout_state(request.value));
  CO_TRY_STATUS(may_follow(value));
  co_return co_await vote(std::move(request), epoch);
}

// Whether this node may vote on `value` as the successor of its state.
Status LayoutRegister::may_follow(const LayoutState& value) const {
  if (value.cluster != state_->cluster) {
    // Nobody else is there who could say whether this disk forgot something.
    if (!value.recovers(*state_, self_))
      return fail(ErrorCode::kInvalid, "this node is not part of the recovered cluster");
    return agrees_ ? agrees_(value) : Status();
  }
  if (value.epoch != state_->epoch + 1)
    return fail(ErrorCode::kInvalid,
                "the proposed layout is not the successor of the current layout");
  if (value.level > knows_level_)
    return std::unexpected<Error>(outdated_release(value.level, knows_level_));
  if (!state_->current.find(self_))
    return fail(ErrorCode::kInvalid, "this node is not a member and cannot vote");
  if (may_vote_ && !may_vote_())
    return fail(ErrorCode::kUnavailable, "this node has not yet passed the check for lost writes");
  return {};
}

Task<Result<LayoutReply>> LayoutRegister::vote(LayoutRequest request, uint32_t epoch) {
  CO_TRY(LayoutVote mine, load_vote(kv_, epoch));
  counter_ = std::max(counter_, request.ballot.counter);
  LayoutReply reply;
  // Nobody prepares one ballot twice: a proposer that was started again counts from the beginning,
  // and would offer another value under a ballot that it has used.
  bool again = request.ask == LayoutAsk::kPrepare && request.ballot == mine.promised &&
               !SEEDED_BUG("layout-ballot-reused");
  if (request.ballot < mine.promised || again) {
    reply.answer = LayoutAnswer::kNo;
    reply.ballot = mine.promised;
    co_return reply;
  }
  reply.answer = LayoutAnswer::kYes;
  mine.promised = request.ballot;
  if (request.ask == LayoutAsk::kPrepare) {
    reply.ballot = mine.accepted;
    reply.state = mine.value;
  } else {
    mine.accepted = request.ballot;
    mine.value = std::move(request.value);
  }
  CO_TRY_STATUS(co_await store_vote(kv_, std::move(mine)));
  co_return reply;
}

Task<Status> LayoutRegister::propose(LayoutState base, LayoutState value) {
  Voters voters{members_of(base.current), false};
  return decide(std::move(base), std::move(value), std::move(voters));
}

Task<Status> LayoutRegister::recover(LayoutState base, LayoutState value,
                                     const std::vector<NodeId>& abstaining) {
  Voters voters{members_of(value.current), true};
  if (value.next)
    for (const Member& member : value.next->members)
      if (!has_node(voters.nodes, member.id)) voters.nodes.push_back(member.id);
  std::erase_if(voters.nodes, [&](const NodeId& node) { return has_node(abstaining, node); });
  return decide(std::move(base), std::move(value), std::move(voters));
}

Task<Status> LayoutRegister::decide(LayoutState base, LayoutState value, Voters voters) {
  std::string mine = encode_layout_state(value);
  for (int i = 0; i < kLayoutAttemptsMax; ++i) {
    if (!state_ || state_->epoch != base.epoch)
      co_return fail(ErrorCode::kStale, "the layout was changed concurrently");
    CO_TRY(bool chosen, co_await attempt(base, mine, voters));
    if (chosen)
      co_return bytes_ == mine
          ? Status()
          : Status(fail(ErrorCode::kConflict, "the members agreed on a different layout"));
    // Somebody else proposes too: let one of us finish.
    co_await runtime_.clock.sleep(
        std::chrono::milliseconds(50 + runtime_.rng.below(200) * (i + 1)));
  }
  co_return fail(ErrorCode::kUnavailable, "other nodes are proposing layouts at the same time");
}

namespace {

// What was accepted before binds those only who vote in the same way: a recovery does not follow
// the majority's decisions, nor they a recovery.
bool binds(const std::string& accepted, const LayoutState& base, bool recovery) {
  if (accepted.empty()) return false;
  auto value = decode_layout_state(accepted);
  return value && (value->cluster != base.cluster) == recovery;
}

}  // namespace

Task<Result<bool>> LayoutRegister::attempt(LayoutState base, std::string mine, Voters voters) {
  LayoutRequest request;
  request.base = encode_layout_state(base);
  request.ballot.counter = ++counter_;
  request.ballot.node = self_;
  request.value = std::move(mine);
  LayoutBallot highest;
  for (LayoutAsk phase : {LayoutAsk::kPrepare, LayoutAsk::kAccept}) {
    request.ask = phase;
    LayoutCalls::Answers answers = co_await calls_.ask_all(voters.nodes, request);
    std::vector<NodeId> yes;
    bool refused = false;
    std::string why;
    for (auto& answered : answers) {
      if (!answered.reply) {
        why = "node " + short_name(answered.from) + ": " + answered.reply.error().message;
        continue;
      }
      LayoutReply& reply = *answered.reply;
      counter_ = std::max(counter_, reply.ballot.counter);
      if (reply.answer == LayoutAnswer::kState) {
        CO_TRY(LayoutState newer, decode_layout_state(reply.state));
        CO_TRY_STATUS(co_await adopt(std::move(newer)));
        co_return fail(ErrorCode::kStale, "the layout was changed concurrently");
      }
      if (reply.answer == LayoutAnswer::kNo) refused = true;
      if (reply.answer != LayoutAnswer::kYes) continue;
      yes.push_back(answered.from);
      // What may have been chosen already must be proposed again, not ours.
      if (phase == LayoutAsk::kPrepare && highest < reply.ballot &&
          binds(reply.state, base, voters.all) && !SEEDED_BUG("layout-accepted-ignored"))
        highest = reply.ballot, request.value = reply.state;
    }
    const bool enough =
        voters.all ? yes.size() == voters.nodes.size() : is_majority(voters.nodes, yes);
    if (!enough && refused) co_return false;
    if (!enough && voters.all)
      co_return fail(ErrorCode::kUnavailable,
                     "not all nodes of the recovered cluster have agreed: " + why);
    if (!enough) co_return fail(ErrorCode::kUnavailable, "cannot reach a majority of the members");
  }
  CO_TRY(LayoutState chosen, decode_layout_state(request.value));
  CO_TRY_STATUS(co_await adopt(std::move(chosen)));
  co_return true;
}

}  // namespace covey
