#include "cluster/layout/recover.h"

#include <algorithm>

#include "base/core/log.h"

namespace covey {
namespace {

std::string names_of(const std::vector<RecoveryPlan::Node>& nodes) {
  std::string names;
  for (const auto& node : nodes)
    if (node.lost) names += (names.empty() ? "" : " ") + node.name;
  return names;
}

}  // namespace

std::vector<std::string> Recovery::problems(const RecoveryPlan& plan,
                                            const LayoutState& state) const {
  std::vector<std::string> problems;
  std::vector<NodeId> members, left;
  for (const Member& member : state.current.members) members.push_back(member.id);
  for (const RecoveryPlan::Node& node : plan.nodes) {
    if (!node.lost) left.push_back(node.id);
    if (node.lost && node.answers) {
      problems.push_back(node.name + " answers: it is not lost");
    } else if (node.lost && gossip_.alive(node.id)) {
      problems.push_back(node.name +
                         " was heard of a moment ago: wait a minute, until covey status shows it "
                         "as dead");
    } else if (!node.lost && !node.answers) {
      problems.push_back(node.name +
                         " does not answer: start it first, or name it too if it is lost for good");
    }
  }
  const bool served = plan.remains.gone == 0 && plan.remains.no_quorum == 0;
  if (served && is_majority(members, left))
    problems.push_back("enough nodes are left, so nothing has to be given up: covey node remove " +
                       names_of(plan.nodes));
  return problems;
}

Task<Result<RecoveryPlan>> Recovery::plan(std::vector<std::string> lost) {
  auto state = layouts_.state();
  if (!state) co_return fail(ErrorCode::kUnavailable, standing_.waits());
  if (!standing_.retired().empty()) co_return fail(ErrorCode::kConflict, standing_.retired());
  RecoveryPlan plan;
  plan.partitions = state->current.partitions();
  std::vector<NodeId> all, gone;
  for (const MemberStatus& one : roster_.members()) {
    RecoveryPlan::Node node{one.member.id, one.member.name, false, false, {}};
    if (one.gossip) node.silent = runtime_.clock.now() - one.gossip->last_seen;
    if (one.member.id == gossip_.self()) node.silent = Duration(0);
    all.push_back(one.member.id);
    plan.nodes.push_back(std::move(node));
  }
  for (const std::string& name : lost) {
    CO_TRY(NamedNode meant, roster_.find(name, Meant::kMember));
    auto at = std::find_if(plan.nodes.begin(), plan.nodes.end(),
                           [&](const RecoveryPlan::Node& node) { return node.id == meant.id; });
    if (at == plan.nodes.end())
      co_return fail(ErrorCode::kInvalid, meant.name + " is no member: see covey node list");
    if (!std::exchange(at->lost, true)) gone.push_back(at->id);
  }
  std::sort(
      plan.nodes.begin(), plan.nodes.end(),
      [](const RecoveryPlan::Node& a, const RecoveryPlan::Node& b) { return a.name < b.name; });
  const std::vector<NodeId> there = co_await calls_.who_answers(std::move(all));
  for (RecoveryPlan::Node& node : plan.nodes) node.answers = has_node(there, node.id);
  plan.remains = remains_without(*state, gone);
  plan.problems = problems(plan, *state);
  co_return plan;
}

Task<Remains> Recovery::remains() {
  auto state = layouts_.state();
  if (!state) co_return Remains();
  std::vector<NodeId> silent;
  for (const MemberStatus& one : roster_.members()) silent.push_back(one.member.id);
  const std::vector<NodeId> there = co_await calls_.who_answers(silent);
  std::erase_if(silent, [&there](const NodeId& node) { return has_node(there, node); });
  co_return remains_without(*state, silent);
}

Status Recovery::agree(const LayoutState& value) const {
  if (!standing_.retired().empty()) return fail(ErrorCode::kConflict, standing_.retired());
  std::string unfit = unfit_ ? unfit_() : std::string();
  if (!unfit.empty()) return fail(ErrorCode::kConflict, std::move(unfit));
  for (const MemberStatus& one : roster_.members())
    if (has_node(value.lost, one.member.id) && gossip_.alive(one.member.id))
      return fail(ErrorCode::kConflict, "it hears of " + one.member.name);
  return {};
}

Task<Status> Recovery::recover(std::vector<std::string> lost) {
  CO_TRY(RecoveryPlan planned, co_await plan(std::move(lost)));
  if (!planned.problems.empty()) co_return fail(ErrorCode::kConflict, planned.problems.front());
  std::vector<NodeId> gone;
  for (const RecoveryPlan::Node& node : planned.nodes)
    if (node.lost) gone.push_back(node.id);
  const LayoutState base = *layouts_.state();
  CO_TRY(LayoutState next, recovered_layout(base, gone, runtime_.rng.id<ClusterId>()));
  log_warn("the cluster is to go on without {}", names_of(planned.nodes));
  Status done;
  {
    LayoutChanges::Turn turn(changes_);
    done = co_await layouts_.recover(base, std::move(next));
  }
  // An earlier attempt may have got so far that it had to be finished instead.
  auto now = layouts_.state();
  const bool same = std::all_of(gone.begin(), gone.end(),
                                [&](const NodeId& node) { return has_node(now->lost, node); });
  if (!done && !same) co_return done;
  co_await changes_.tell();
  co_return Status();
}

}  // namespace covey
