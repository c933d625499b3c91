#include "cluster/layout/recover.h"

#include <algorithm>

#include "base/core/log.h"

namespace covey {
namespace {

std::string names_of(const std::vector<RecoveryPlan::Node>& nodes,
                     bool RecoveryPlan::Node::* flag = &RecoveryPlan::Node::lost) {
  std::string names;
  for (const auto& node : nodes)
    if (node.*flag) names += (names.empty() ? "" : " ") + node.name;
  return names;
}

}  // namespace

std::vector<std::string> Recovery::problems(const RecoveryPlan& plan,
                                            const LayoutState& state) const {
  std::vector<std::string> problems;
  std::vector<NodeId> members, left, not_voting;
  for (const Member& member : state.current.members) members.push_back(member.id);
  for (const RecoveryPlan::Node& node : plan.nodes) {
    (node.lost || node.rolled_back ? not_voting : left).push_back(node.id);
    if (node.lost && node.answers) {
      problems.push_back(node.name + " is responding and cannot be declared lost");
    } else if (node.lost && gossip_.alive(node.id)) {
      problems.push_back(node.name + " was online a moment ago; wait a minute and try again");
    } else if (!node.lost && !node.answers) {
      problems.push_back(node.name +
                         " is not responding; start it first, or add it to the list of lost nodes "
                         "if it is permanently lost");
    }
  }
  const Remains voting = remains_without(state, not_voting);
  const auto is_newest = [](const RecoveryPlan::Node& node) { return node.newest; };
  const auto self = std::ranges::find(plan.nodes, gossip_.self(), &RecoveryPlan::Node::id);
  const auto newest = std::ranges::find_if(plan.nodes, is_newest);
  if (voting.gone == 0 && voting.no_quorum == 0 && is_majority(members, left)) {
    const std::string lost = names_of(plan.nodes);
    problems.push_back("enough nodes remain, so recovery is not needed; " +
                       (lost.empty() ? "see `covey status`" : "run: covey node remove " + lost));
  } else if (!plan.rejections.empty() && newest != plan.nodes.end() &&
             (self == plan.nodes.end() || !self->newest)) {
    problems.push_back(newest->name + " has the newest state; run this command on that node");
  }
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
      co_return fail(ErrorCode::kInvalid, meant.name + " is not a member; see `covey node list`");
    if (!std::exchange(at->lost, true)) gone.push_back(at->id);
  }
  std::sort(
      plan.nodes.begin(), plan.nodes.end(),
      [](const RecoveryPlan::Node& a, const RecoveryPlan::Node& b) { return a.name < b.name; });
  const std::vector<NodeId> there = co_await calls_.who_answers(std::move(all));
  RollbackSurvey survey;
  if (doubts_.survey) survey = co_await doubts_.survey();
  std::vector<NodeId> left;
  for (RecoveryPlan::Node& node : plan.nodes) {
    // A rejected node, and the node that rejects it, answer each other no question about layouts.
    node.answers = has_node(there, node.id) || has_node(survey.answering, node.id);
    node.rolled_back = !node.lost && survey.rejections.contains(node.id);
    if (node.rolled_back) plan.rejections.insert(survey.rejections.extract(node.id));
    if (!node.lost && node.answers) left.push_back(node.id);
  }
  const std::vector<NodeId> newest = newest_of(std::move(left), plan.rejections);
  for (RecoveryPlan::Node& node : plan.nodes) node.newest = has_node(newest, node.id);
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
  std::string damage = doubts_.damage ? doubts_.damage() : std::string();
  if (!damage.empty()) return fail(ErrorCode::kConflict, std::move(damage));
  for (const MemberStatus& one : roster_.members())
    if (has_node(value.lost, one.member.id) && gossip_.alive(one.member.id))
      return fail(ErrorCode::kConflict,
                  "the node is still receiving gossip messages from " + one.member.name);
  return {};
}

Task<Status> Recovery::recover(std::vector<std::string> lost) {
  CO_TRY(RecoveryPlan planned, co_await plan(std::move(lost)));
  if (!planned.problems.empty()) co_return fail(ErrorCode::kConflict, planned.problems.front());
  std::vector<NodeId> gone, outdated;
  for (const RecoveryPlan::Node& node : planned.nodes)
    if (!node.newest) (node.lost ? gone : outdated).push_back(node.id);
  const LayoutState base = *layouts_.state();
  const auto fresh = runtime_.rng.id<ClusterId>();
  const bool restores = !planned.rejections.empty();
  CO_TRY(LayoutState next, restores ? restored_layout(base, gone, fresh, planned.rejections)
                                    : recovered_layout(base, gone, fresh));
  if (!gone.empty()) log_warn("recovering the cluster without {}", names_of(planned.nodes));
  if (restores)
    log_warn("recovering the cluster from the restored state of {}",
             names_of(planned.nodes, &RecoveryPlan::Node::rolled_back));
  Status done;
  {
    LayoutChanges::Turn turn(changes_);
    done = co_await layouts_.recover(base, std::move(next), outdated);
  }
  // An earlier attempt may have got so far that it had to be finished instead.
  auto now = layouts_.state();
  const bool same = now->cluster != base.cluster &&
                    std::all_of(gone.begin(), gone.end(),
                                [&](const NodeId& node) { return has_node(now->lost, node); });
  if (!done && !same) co_return done;
  co_await changes_.tell();
  co_return Status();
}

}  // namespace covey
