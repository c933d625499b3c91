#include "cluster/amnesia/start_check.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/async/beat.h"
#include "base/core/log.h"
#include "base/core/node_names.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

// A node at another site is asked again so much later, which spares a metered line.
constexpr Duration kDistantLater = std::chrono::seconds(115);

std::set<NodeId> all_members(const LayoutState& state) {
  std::set<NodeId> members;
  for (const Member& member : state.current.members) members.insert(member.id);
  if (state.next)
    for (const Member& member : state.next->members) members.insert(member.id);
  return members;
}

}  // namespace

Status StartCheck::load() {
  TRY(history_, load_start_history(kv_));
  CHECK(!history_.empty());
  TRY(rejection_, load_rejection(kv_, channel_.self()));
  if (rejection_) state_ = State::kForgot, why_ = rejection_->why;
  return {};
}

void StartCheck::begin(const Topology& topology) {
  topology_ = &topology;
  began_ = runtime_.clock.now();
  follow_recoveries();
  if (rejected()) log_error("this node is not voting: {}", why_);
  if (fresh_ && state_ == State::kAsking) become(State::kCleared);
  scope_.spawn(run());
}

// The recovered layout uses only those rows of a rejected node that no other replica supersedes
// (gossip/ring/recovery.h), so the node may vote again.
void StartCheck::follow_recoveries() {
  const auto layout = topology_->layout();
  if (!layout) return;
  const uint32_t recoveries = layout->epoch / kRecoveryEpochs;
  if (marks_.follow_recoveries(recoveries))
    for (auto& [member, opinion] : opinions_) opinion.rollbacks = {};
  if (!rejection_ || rejection_->recoveries >= recoveries || state_ != State::kForgot) return;
  rejection_.reset(), rejected_by_.clear();
  if (damaged_) return;
  log_info("the cluster was recovered, so this node is no longer excluded from the quorum");
  began_ = runtime_.clock.now();
  for (auto& [member, opinion] : opinions_) opinion.answered = false;
  become(State::kAsking);
}

Task<bool> StartCheck::wait_cleared(TimePoint deadline) {
  if (!cleared()) (void)co_await cleared_.wait_until(runtime_.clock, deadline);
  co_return cleared();
}

// Asks every member until each has answered, and from time to time whether it still says the same.
Task<void> StartCheck::run() {
  while (!scope_.stop_requested()) {
    follow_recoveries();
    auto layout = topology_->layout();
    TimePoint now = runtime_.clock.now();
    bool settled = cleared();
    if (layout) {
      std::set<NodeId> members = all_members(*layout);
      members.erase(channel_.self());
      std::erase_if(opinions_, [&](const auto& opinion) {
        return !opinion.second.asking && !members.contains(opinion.first);
      });
      for (const NodeId& member : members) {
        Opinion& opinion = opinions_[member];
        settled = settled && opinion.cleared;
        const bool rests = cleared() && opinion.cleared && topology_->is_distant(member);
        if (opinion.asking || now < opinion.next + (rests ? kDistantLater : Duration())) continue;
        opinion.asking = true;
        scope_.spawn(ask(member));
      }
      look_at_answers();
    }
    const Duration pause = on_beat(now, settled ? kBeat : kWitnessRetry) - now;
    (void)co_await scope_.sleep(runtime_.clock, pause);
  }
}

Task<void> StartCheck::ask(NodeId member) {
  const uint32_t recoveries = marks_.recoveries();
  auto reply = co_await channel_.ask_for_verdict(member);
  Opinion& opinion = opinions_[member];
  opinion.asking = false;
  opinion.next = runtime_.clock.after(kWitnessRetry);
  opinion.reachable = reply.has_value();
  if (!reply || scope_.stop_requested() || recoveries != marks_.recoveries()) co_return;
  const TimePoint now = runtime_.clock.now();
  if (!opinion.cleared || now - opinion.answered_at > kWitnessAgain) opinion.cleared_since = now;
  opinion.answered = true, opinion.answered_at = now;
  opinion.rollbacks = reply->rollbacks.value_or(WitnessReply::Rollbacks());
  // A recovered layout that this node has not adopted yet may depend on its rows.
  opinion.cleared = reply->cleared && opinion.rollbacks.recoveries <= recoveries;
  if (cleared()) opinion.next = on_beat(now, kWitnessAgain);
  if (reply->verdict == Verdict::kFine) {
    opinion.admitted = true;
  } else {
    // Only a member that has changed its verdict shows that another process has started since.
    const bool second = cleared() && opinion.admitted && reply->verdict == Verdict::kCopied;
    reject(member,
           {std::max(recoveries, opinion.rollbacks.recoveries),
            describe(reply->verdict, reply->mark, start())},
           second ? State::kSuperseded : State::kForgot);
  }
  look_at_answers();
}

void StartCheck::reject(const NodeId& peer, Rejection rejection, State state) {
  rejected_by_.insert(peer);
  if (state_ != State::kAsking && !cleared()) return;
  why_ = rejection.why;
  log_error("this node is not voting: {} (reported by node {})", why_, node_name(peer));
  rejection_ = std::move(rejection);
  if (!scope_.stop_requested()) scope_.spawn(keep_rejection());
  began_ = runtime_.clock.now();
  for (auto& [member, opinion] : opinions_) opinion.next = {};
  become(state);
  if (state == State::kSuperseded) on_superseded(why_);
}

// The peer that knows of the loss may be offline at the next start.
Task<void> StartCheck::keep_rejection() {
  for (bool go_on = true; go_on && rejection_;) {
    const Status stored = co_await store_rejection(kv_, channel_.self(), *rejection_);
    if (stored) co_return;
    log_warn("cannot record this node's exclusion from the quorum: {}", to_string(stored.error()));
    go_on = co_await scope_.sleep(runtime_.clock, kWitnessAgain);
  }
}

void StartCheck::give_up(const std::string& why) {
  if (damaged_ || state_ == State::kSuperseded) return;
  why_ = why;
  damaged_ = true;
  log_error("this node has stopped voting: {}", why_);
  become(State::kForgot);
  look_at_answers();
}

// Of each live layout, this node included.
bool StartCheck::majority_answered() const {
  auto layout = topology_->layout();
  std::vector<NodeId> yes{channel_.self()};
  for (const auto& [member, opinion] : opinions_)
    if (opinion.answered) yes.push_back(member);
  const auto enough = [&yes](const Layout& of) { return is_majority(members_of(of), yes); };
  return enough(layout->current) && (!layout->next || enough(*layout->next));
}

bool StartCheck::others_can_take_over() const {
  TimePoint last_arrival = began_;
  for (const auto& [member, opinion] : opinions_)
    if (opinion.cleared) last_arrival = std::max(last_arrival, opinion.cleared_since);
  std::vector<NodeId> voting;
  for (const auto& [member, opinion] : opinions_)
    if (opinion.cleared && (damaged_ || opinion.answered_at >= last_arrival + kOthersVoteFor))
      voting.push_back(member);
  const auto state = topology_->layout();
  return damaged_ ? is_majority(members_of(state->current), voting)
                  : can_replace_the_rest(state->current, voting);
}

bool StartCheck::everybody_spoke() const {
  auto layout = topology_->layout();
  Duration waited = runtime_.clock.now() - began_;
  for (const NodeId& member : all_members(*layout)) {
    auto opinion = opinions_.find(member);
    bool said =
        member == channel_.self() || (opinion != opinions_.end() && opinion->second.answered);
    if (said || waited >= kWitnessesWithinMax) continue;
    if (waited < kWitnessesWithin || topology_->alive(member)) return false;
  }
  return true;
}

void StartCheck::look_at_answers() {
  if (!topology_ || !topology_->layout()) return;
  if (state_ == State::kAsking && majority_answered() && everybody_spoke()) {
    become(State::kCleared);
    for (auto& [member, opinion] : opinions_)
      if (opinion.answered) opinion.next = runtime_.clock.after(kWitnessAgain);
  }
  if (state_ != State::kForgot || told_forgot_ || !others_can_take_over()) return;
  told_forgot_ = true;
  on_forgot(why_);
}

void StartCheck::become(State state) {
  state_ = state;
  if (cleared()) cleared_.set();
  on_change();
}

WitnessReply::Rollbacks StartCheck::rollbacks() const {
  return {marks_.recoveries(), rejected(), {rejected_by_.begin(), rejected_by_.end()}};
}

RollbackSurvey StartCheck::known_rollbacks() const {
  RollbackSurvey survey{{channel_.self()}, {}};
  if (rejected()) survey.rejections[channel_.self()] = rollbacks().rejected_by;
  for (const auto& [member, opinion] : opinions_) {
    if (!opinion.reachable) continue;
    survey.answering.push_back(member);
    if (opinion.rollbacks.rejected) survey.rejections[member] = opinion.rollbacks.rejected_by;
  }
  return survey;
}

Task<RollbackSurvey> StartCheck::survey() {
  Scope asking;
  if (topology_ && topology_->layout())
    for (const NodeId& member : all_members(*topology_->layout()))
      if (member != channel_.self()) asking.spawn(ask(member));
  co_await asking.join();
  co_return known_rollbacks();
}

std::string StartCheck::recover_on() const {
  if (!rejected() || damaged_ || !topology_ || !topology_->layout()) return {};
  const auto state = topology_->layout();
  const RollbackSurvey survey = known_rollbacks();
  std::vector<NodeId> unaffected = members_of(state->current);
  std::erase_if(unaffected, [&](const NodeId& node) { return survey.rejections.contains(node); });
  if (can_replace_the_rest(state->current, unaffected)) return {};
  std::vector<NodeId> answering = survey.answering;
  std::erase_if(answering, [&state](const NodeId& node) { return !state->member(node); });
  const std::vector<NodeId> newest = newest_of(std::move(answering), survey.rejections);
  return newest.empty() ? "" : state->member(newest.front())->name;
}

std::string StartCheck::waits() const {
  if (cleared() || !topology_ || !topology_->layout()) return {};
  if (state_ == State::kSuperseded)
    return "another process is running with this node's ID and was accepted by the other nodes: " +
           why_;
  size_t answered = 0;
  for (const auto& [member, opinion] : opinions_) answered += opinion.answered;
  if (damaged_ && topology_->layout()->current.members.size() < 3)
    return why_ +
           "; there are too few other nodes to restore its data from. Stop this node and run "
           "`covey meta rebuild --cluster --replace`";
  if (!recover_on().empty()) return why_ + "; too few unaffected nodes remain to restore its data";
  if (state_ == State::kForgot)
    return why_ + "; it will get a new ID as soon as enough other nodes are online";
  return fmt::format(
      "waiting for a majority of the members to confirm that its disk has not lost writes ({} of "
      "{} responded)",
      answered, opinions_.size());
}

}  // namespace covey
