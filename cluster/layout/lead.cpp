#include "cluster/layout/lead.h"

#include <algorithm>

#include "base/core/codec.h"
#include "base/core/human.h"
#include "base/core/log.h"
#include "base/core/seeded_bug.h"
#include "gossip/ring/recovery.h"

namespace covey {
namespace {

constexpr Duration kAskAwayEvery = std::chrono::seconds(10);
constexpr Duration kAskSizesEvery = std::chrono::seconds(2);

uint64_t ms(Duration d) { return static_cast<uint64_t>(ms_of(d)); }

std::string seconds(Duration d) {
  return std::to_string(std::chrono::duration_cast<std::chrono::seconds>(d).count()) + " s";
}

}  // namespace

// Each time others were asked the change may have ended meanwhile.
bool ChangeLeader::over() const {
  return uses_.layouts.state()->epoch != change_.epoch || uses_.scope.stop_requested();
}

Task<void> ChangeLeader::look() {
  auto state = uses_.layouts.state();
  TimePoint now = uses_.clock.now();
  if (change_.epoch != state->epoch) {
    change_ = Change();
    change_.epoch = state->epoch;
    change_.began = now;
    co_await uses_.changes.push();
  }
  if (now < change_.next_report) co_return;
  change_.next_report = now + kReportEvery;
  if (!change_.asked_empty) change_.empty = co_await old_members_empty();
  if (over()) co_return;
  co_await collect_reports();
  if (over()) co_return;

  ChangeVerdict verdict = judge();
  std::string back = why_take_back(verdict);
  if (!back.empty()) {
    log_warn("reverting the layout change: {}", back);
    uses_.planner.wait_because("the layout change was reverted: " + back);
    Status done = co_await end_joint(false);
    if (!done) log_debug("cannot revert the layout change yet: {}", to_string(done.error()));
  } else if (may_complete(verdict)) {
    Status done = co_await end_joint(true);
    if (!done) log_debug("cannot complete the layout change yet: {}", to_string(done.error()));
  } else if (!change_.empty && now >= change_.next_sizes) {
    std::vector<NodeId> nodes;
    for (const auto& [node, heard] : change_.heard)
      if (heard >= now) nodes.push_back(node);
    SizesByNode sizes = co_await uses_.calls.ask_sizes(
        std::move(nodes), state->current.partitions(), uses_.layouts.bytes());
    for (auto& [node, held] : sizes) change_.sizes[node] = std::move(held);
    change_.next_sizes = uses_.clock.after(kAskSizesEvery);
  }
}

// The fast case: nothing to move. If a quorum of each partition's replicas held nothing when it
// adopted the joint layout, and so refused everything older, nothing was ever chosen before.
Task<bool> ChangeLeader::old_members_empty() {
  co_await load_layout_rows(uses_.kv);
  LayoutState state = *uses_.layouts.state();
  std::vector<NodeId> old_nodes = uses_.roster.live_members();
  Result<bool> here = data_empty(uses_.kv);
  if (!here || !*here) {
    change_.asked_empty = true;
    co_return false;
  }
  LayoutCalls::Emptiness found =
      co_await uses_.calls.ask_empty(std::move(old_nodes), uses_.layouts.bytes());
  change_.asked_empty = found.silent.empty();
  for (PartitionId p = 0; p < state.current.partitions(); ++p)
    if (!is_majority(state.current.replicas(p), found.empty)) co_return false;
  co_return true;
}

Task<void> ChangeLeader::collect_reports() {
  const LayoutState state = *uses_.layouts.state();
  std::set<NodeId> ask;
  for (const Layout* layout : {&state.current, &*state.next})
    for (const Member& member : layout->members) ask.insert(member.id);
  TimePoint now = uses_.clock.now();
  std::vector<NodeId> nodes;
  for (const NodeId& node : ask) {
    // Those that gossip holds for dead are asked now and then: gossip may be wrong.
    bool try_it = uses_.gossip.alive(node) || now - change_.heard[node] > kAskAwayEvery;
    if (!try_it) continue;
    if (!uses_.gossip.alive(node)) change_.heard[node] = now - kHeardWithin;
    nodes.push_back(node);
  }
  auto told = co_await uses_.calls.ask_details(nodes, LayoutAsk::kReport, encode(change_.view),
                                               uses_.layouts.bytes());
  change_.unconfirmed = std::move(ask);
  for (const LayoutCalls::Detail& one : told) {
    auto report = decode_node_report(one.detail);
    if (!report || report->epoch != state.epoch) continue;
    change_.reports[one.from] = std::move(*report);
    change_.unconfirmed.erase(one.from);
    change_.heard[one.from] = uses_.clock.now();
  }
  // Somebody has not adopted this state, or lost the push.
  if (told.size() < nodes.size()) co_await uses_.changes.push();
}

std::set<NodeId> ChangeLeader::away_members() {
  const LayoutState& state = *uses_.layouts.state();
  std::set<NodeId> away;
  TimePoint now = uses_.clock.now();
  for (const Layout* layout : {&state.current, &*state.next})
    for (const Member& member : layout->members) {
      auto heard = change_.heard.find(member.id);
      Duration quiet = now - (heard == change_.heard.end() ? change_.began : heard->second);
      if (uses_.gossip.alive(member.id) ? quiet > kSilentAfter : quiet >= kHeardWithin)
        away.insert(member.id);
    }
  std::erase_if(change_.away_since, [&](const auto& entry) { return !away.contains(entry.first); });
  for (const NodeId& node : away) change_.away_since.emplace(node, now);
  return away;
}

ChangeVerdict ChangeLeader::judge() {
  ChangeInput input;
  input.state = *uses_.layouts.state();
  input.reports = change_.reports;
  input.away = away_members();
  input.unconfirmed = change_.unconfirmed;
  input.sizes = change_.sizes;
  input.empty = change_.empty;
  ChangeVerdict verdict = judge_change(input);
  TimePoint now = uses_.clock.now();
  verdict.view.elapsed_ms = ms(now - change_.began);
  if (!change_.measured_from && !change_.sizes.empty())
    change_.measured_from = now, change_.work_done_then = verdict.work_done;
  if (change_.measured_from)
    verdict.view.left_ms =
        estimate_left_ms(verdict, change_.work_done_then, ms(now - *change_.measured_from));
  if (verdict.cannot_finish == 0) change_.no_quorum_since = TimePoint();
  if (verdict.cannot_finish > 0 && change_.no_quorum_since == TimePoint())
    change_.no_quorum_since = now;
  for (const Member& member : input.state.next->members) {
    auto since = change_.away_since.find(member.id);
    if (since == change_.away_since.end()) continue;
    verdict.view.waits = "node " + member.name + " has been offline for " +
                         seconds(now - since->second) + " during the change";
  }
  if (verdict.cannot_serve > 0)
    verdict.view.waits = "no quorum for " + human_count(verdict.cannot_serve, "partition") +
                         "; start the offline nodes";
  change_.view = verdict.view;
  return verdict;
}

bool ChangeLeader::may_complete(const ChangeVerdict& verdict) const {
  if (SEEDED_BUG("layout-joint-too-short")) return true;
  if (!verdict.whole) return false;
  TimePoint now = uses_.clock.now();
  for (const Member& member : uses_.layouts.state()->next->members) {
    auto since = change_.away_since.find(member.id);
    if (since != change_.away_since.end() && now - since->second < kAwayGrace) return false;
  }
  return true;
}

// Why the change is better taken back; empty: it is not.
std::string ChangeLeader::why_take_back(const ChangeVerdict& verdict) {
  const LayoutState& state = *uses_.layouts.state();
  if (verdict.cannot_serve > 0) return {};  // neither way helps
  if (is_restoring(state)) return {};
  TimePoint now = uses_.clock.now();
  if (verdict.cannot_finish > 0 && now - change_.no_quorum_since >= kNoQuorumMax)
    return "too few nodes in the new layout are online to accept writes";
  // It still has its data, so this is cheaper than moving everything away and back.
  for (const EvictedNode& node : state.evicted)
    if (state.current.find(node.id) && uses_.gossip.alive(node.id) &&
        !change_.unconfirmed.contains(node.id) && !SEEDED_BUG("healing-ignores-return"))
      return "node " + node.name + " is online again";
  if (uses_.planner.is_optional(state)) {
    if (uses_.planner.has_heir()) return kRestoringGoesFirst;
    // Beside a member that is down, a full node leaves the new layout no quorum for uploads.
    for (const ChangeView::Node& node : verdict.view.nodes)
      if (node.is_full() && !node.away && !change_.away_since.empty())
        return "node " + state.next->find(node.id)->name + " is full, and another node is down";
  }
  for (const Member& member : state.next->members) {
    auto since = change_.away_since.find(member.id);
    if (since == change_.away_since.end()) continue;
    const bool joins = !state.current.find(member.id);
    if (joins && now - since->second >= kJoinerAwayMax)
      return "the joining node " + member.name + " is offline";
    // While the layout is joint, nobody could remove or replace it.
    if (!joins && verdict.needed.contains(member.id) && now - since->second >= kNeededAwayMax)
      return "node " + member.name + ", which should receive " + needed_blocks(*state.next) +
             ", is offline";
  }
  return {};
}

// Either layout may follow: while joint every write was chosen in both, and what is older is in the
// old one anyway.
Task<Status> ChangeLeader::end_joint(bool complete) {
  LayoutState base = *uses_.layouts.state();
  if (!base.joint()) co_return Status();
  LayoutState last = complete ? completed(base) : reverted(base);
  if (!complete) {
    std::vector<NodeId> joiners;
    for (const Member& member : base.next->members)
      if (!base.current.find(member.id)) joiners.push_back(member.id);
    uses_.planner.pause(joiners);
  }
  co_return co_await uses_.changes.propose(std::move(base), std::move(last));
}

Task<Status> ChangeLeader::revert() {
  if (!uses_.layouts.state() || !uses_.layouts.state()->joint())
    co_return fail(ErrorCode::kInvalid, "no layout change is in progress");
  if (is_restoring(*uses_.layouts.state()))
    co_return fail(ErrorCode::kConflict,
                   "this layout change copies data to the restored nodes and cannot be reverted; "
                   "start the offline nodes, or see `covey recover`");
  co_return co_await end_joint(false);
}

}  // namespace covey
