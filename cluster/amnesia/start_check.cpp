#include "cluster/amnesia/start_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/async/beat.h"
#include "base/core/log.h"
#include "base/core/node_names.h"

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

void StartCheck::begin(const Topology& topology) {
  topology_ = &topology;
  began_ = runtime_.clock.now();
  if (fresh_) become(State::kCleared);
  scope_.spawn(run());
}

Task<bool> StartCheck::wait_cleared(TimePoint deadline) {
  if (!cleared()) (void)co_await cleared_.wait_until(runtime_.clock, deadline);
  co_return cleared();
}

// Asks every member until each has answered, and from time to time whether it still says the same.
Task<void> StartCheck::run() {
  while (!scope_.stop_requested()) {
    auto layout = topology_->layout();
    TimePoint now = runtime_.clock.now();
    bool settled = cleared();
    if (layout) {
      std::set<NodeId> members = all_members(*layout);
      members.erase(peers_.self());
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
  WitnessRequest check;
  check.ask = WitnessAsk::kCheck;
  check.start = start_;
  PeerMessage request;
  request.head = encode(check);
  auto raw = co_await peers_.call(member, PeerService::kWitness, std::move(request),
                                  runtime_.clock.after(kWitnessTimeout));
  Opinion& opinion = opinions_[member];
  opinion.asking = false;
  opinion.next = runtime_.clock.after(kWitnessRetry);
  if (!raw || scope_.stop_requested()) co_return;
  auto reply = decode_witness_reply(raw->head);
  if (!reply) {
    log_warn("node {}: {}", node_name(member), reply.error().message);
    co_return;
  }
  opinion.answered = true;
  opinion.cleared = reply->cleared;
  if (cleared()) opinion.next = on_beat(runtime_.clock.now(), kWitnessAgain);
  conclude(member, *reply);
}

void StartCheck::conclude(const NodeId& member, const WitnessReply& reply) {
  if (reply.verdict != Verdict::kFine && (state_ == State::kAsking || cleared())) {
    why_ = describe(reply.verdict, reply.mark, start_);
    bool second = cleared() && reply.verdict == Verdict::kCopied;
    log_error("this node does not vote: {}; node {} says so", why_, node_name(member));
    become(second ? State::kSuperseded : State::kForgot);
    if (second) on_superseded(why_);
  }
  look_at_answers();
}

void StartCheck::give_up(const std::string& why) {
  if (state_ == State::kForgot || state_ == State::kSuperseded) return;
  why_ = why;
  damaged_ = true;
  log_error("this node does not vote any more: {}", why_);
  become(State::kForgot);
  look_at_answers();
}

// A majority of each live layout. This node counts where it is asked who may vote, but not where it
// is asked who could take over from it.
bool StartCheck::majority(bool of_cleared) const {
  auto layout = topology_->layout();
  auto enough = [&](const Layout& of) {
    std::vector<NodeId> all, yes;
    for (const Member& member : of.members) {
      all.push_back(member.id);
      auto opinion = opinions_.find(member.id);
      bool said = opinion != opinions_.end() && opinion->second.answered;
      if (of_cleared ? said && opinion->second.cleared : said || member.id == peers_.self())
        yes.push_back(member.id);
    }
    return is_majority(all, yes);
  };
  return enough(layout->current) && (!layout->next || of_cleared || enough(*layout->next));
}

bool StartCheck::everybody_spoke() const {
  auto layout = topology_->layout();
  Duration waited = runtime_.clock.now() - began_;
  for (const NodeId& member : all_members(*layout)) {
    auto opinion = opinions_.find(member);
    bool said = member == peers_.self() || (opinion != opinions_.end() && opinion->second.answered);
    if (said || waited >= kWitnessesWithinMax) continue;
    if (waited < kWitnessesWithin || topology_->alive(member)) return false;
  }
  return true;
}

void StartCheck::look_at_answers() {
  if (!topology_ || !topology_->layout()) return;
  if (state_ == State::kAsking && majority(false) && everybody_spoke()) {
    become(State::kCleared);
    for (auto& [member, opinion] : opinions_)
      if (opinion.answered) opinion.next = runtime_.clock.after(kWitnessAgain);
  }
  if (state_ != State::kForgot || told_forgot_ || !majority(true)) return;
  told_forgot_ = true;
  on_forgot(why_);
}

void StartCheck::become(State state) {
  state_ = state;
  if (cleared()) cleared_.set();
  on_change();
}

std::string StartCheck::waits() const {
  if (cleared() || !topology_ || !topology_->layout()) return {};
  if (state_ == State::kSuperseded)
    return "another process runs under this node's id, and the others accepted it: " + why_;
  size_t answered = 0;
  for (const auto& [member, opinion] : opinions_) answered += opinion.answered;
  if (state_ == State::kForgot) {
    if (topology_->layout()->current.members.size() < 3)
      return damaged_ ? why_ +
                            "; no majority of other nodes could refill it: stop this node and run "
                            "`covey meta rebuild --cluster --replace`"
                      : why_ +
                            "; of two nodes none can take the place of the other by itself: put "
                            "the disk's newest "
                            "state back, or see docs/operate/replace-node.md";
    return why_ +
           "; it takes a new id as soon as a majority of the other nodes is there and has spoken";
  }
  return fmt::format(
      "it waits until a majority of the members says that its disk forgot nothing ({} of the {} "
      "others have answered)",
      answered, opinions_.size());
}

}  // namespace covey
