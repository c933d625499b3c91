#include "cluster/layout/self_healing.h"

#include <algorithm>

#include "base/core/seeded_bug.h"

namespace covey {

// Several silent members suggest a failed link or site, or that this node is the isolated one.
bool SelfHealing::is_countable() const {
  return offline_.size() == 1 || SEEDED_BUG("healing-counts-zone");
}

void SelfHealing::measure_outages() {
  const auto state = uses_.layouts.state();
  const TimePoint now = uses_.clock.now();
  const Duration elapsed = is_countable() ? now - measured_at_ : Duration(0);
  measured_at_ = now;
  std::map<NodeId, Duration> offline;
  for (const Member& member : state->current.members) {
    const auto known = offline_.find(member.id);
    const bool is_kept = known != offline_.end() && SEEDED_BUG("healing-adds-up-outages");
    // A removal that is reverted has to wait for the whole delay again.
    const bool stays = !state->joint() || state->next->find(member.id) != nullptr;
    if (uses_.gossip.silent(member.id) && stays && setting().is_active())
      offline[member.id] = known == offline_.end() ? Duration(0) : known->second + elapsed;
    else if (is_kept)
      offline.insert(*known);
  }
  offline_ = std::move(offline);
}

bool SelfHealing::is_due(const NodeId& node) const {
  const auto known = offline_.find(node);
  return known != offline_.end() && known->second >= setting().delay && uses_.gossip.silent(node);
}

std::vector<NodeId> SelfHealing::nodes_to_handle() const {
  const auto state = uses_.layouts.state();
  std::vector<NodeId> nodes;
  if (state->joint() || (offline_.empty() && state->evicted.empty()) || !setting().is_active())
    return nodes;
  for (const auto& [node, span] : offline_)
    if (is_countable()) nodes.push_back(node);
  for (const EvictedNode& node : state->evicted)
    if (state->has_departed(node.id) && uses_.gossip.alive(node.id)) nodes.push_back(node.id);
  return nodes;
}

Task<void> SelfHealing::act() {
  const auto state = uses_.layouts.state();
  const std::vector<NodeId> nodes = nodes_to_handle();
  if (nodes.empty()) obstacles_.clear(), next_attempt_ = TimePoint();
  if (nodes.empty() || uses_.clock.now() < next_attempt_) co_return;
  Duration pause = kSelfHealingRetry;
  for (const Outage& outage : outages())
    if (outage.remaining > Duration(0)) pause = std::min(pause, outage.remaining);
  next_attempt_ = uses_.clock.after(pause);
  std::map<NodeId, std::string> obstacles;
  for (const NodeId& node : nodes) {
    if (uses_.layouts.state() != state) break;
    Task<Status> attempt = state->is_evicted(node) ? readmit(node) : evict(node);
    const Status done = co_await std::move(attempt);
    if (!done) obstacles[node] = done.error().message;
  }
  obstacles_ = std::move(obstacles);
}

// This node may have missed a pause that a majority has acknowledged.
Task<Status> SelfHealing::confirm_setting() {
  if (!SEEDED_BUG("healing-stale-setting")) {
    CO_TRY_STATUS(co_await uses_.mover.data().catch_up_control(uses_.clock.after(kRowsWithin)));
  }
  if (setting().is_active()) co_return Status();
  co_return fail(ErrorCode::kCancelled, "self-healing is off or paused");
}

// It plans before the delay has passed, so that status reports obstacles early.
Task<Status> SelfHealing::evict(NodeId node) {
  const LayoutEdit edit{.remove = {node.hex()}, .automatic = true};
  CO_TRY(const LayoutPlan plan, co_await uses_.planner.plan(edit));
  if (!plan.problems.empty()) co_return fail(ErrorCode::kUnavailable, plan.problems.front());
  if (!is_due(node)) co_return Status();
  CO_TRY_STATUS(co_await confirm_setting());
  if (!is_due(node)) co_return Status();
  co_return co_await uses_.planner.apply(edit);
}

Task<Status> SelfHealing::readmit(NodeId node) {
  std::vector<NodeId> one(1, node);
  const auto answers = co_await uses_.calls.ask_details(std::move(one), LayoutAsk::kLeaving, "",
                                                        uses_.layouts.bytes());
  if (answers.empty())
    co_return fail(ErrorCode::kUnavailable, "it responds to gossip but not to RPC requests");
  if (answers.front().detail != "0" && !SEEDED_BUG("healing-readmits-early"))
    co_return fail(ErrorCode::kUnavailable, "it is handing over its data");
  CO_TRY_STATUS(co_await confirm_setting());
  // As for a new node, only a lack of space or its role can prevent this.
  const LayoutEdit edit{.add = {node.hex()}, .accepted = true, .automatic = true};
  co_return co_await uses_.planner.apply(edit);
}

std::string SelfHealing::obstacle_of(const NodeId& node) const {
  if (uses_.layouts.state()->joint()) return "a layout change is in progress";
  const auto found = obstacles_.find(node);
  return found == obstacles_.end() ? std::string() : found->second;
}

std::vector<SelfHealing::Outage> SelfHealing::outages() const {
  const auto state = uses_.layouts.state();
  std::vector<Outage> list;
  for (const auto& [node, span] : offline_) {
    const Member* member = state->current.find(node);
    if (member == nullptr) continue;
    list.push_back({member->name, std::max<Duration>(setting().delay - span, Duration(0)),
                    is_countable() ? obstacle_of(node) : "more than one node is offline"});
  }
  return list;
}

}  // namespace covey
