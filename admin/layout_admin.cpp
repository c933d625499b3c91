#include "admin/layout_admin.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/codec.h"
#include "base/core/human.h"
#include "gossip/ring/arbiters.h"

namespace covey {
namespace {

constexpr Duration kCheckWithin = std::chrono::seconds(2);
constexpr Duration kNewsTravel = std::chrono::seconds(2);  // until gossip has told everybody
constexpr Duration kLooksAgain = std::chrono::milliseconds(100);
constexpr uint64_t kHealthPartitionsMax = 65536;
constexpr const char* kPartitionsAsked = "partitions";

api::Layout describe_layout(const Layout& layout) {
  api::Layout shown{.version = layout.version,
                    .copies = layout.copies,
                    .bucket_copies = layout.replicas(buckets_partition(layout.partitions())).size(),
                    .partitions = layout.partitions(),
                    .object_copies = block_copies(layout),
                    .tolerate = layout.tolerance};
  for (const Member& member : layout.members)
    shown.members.push_back(
        {member.id.hex(), member.name, member.zone, member.capacity_bytes, 0, 0, member.arbiter});
  for (const auto& replicas : layout.assignment)
    for (size_t i = 0; i < replicas.size(); ++i) {
      api::Member& member = shown.members[replicas[i]];
      ++member.partitions, member.first_in += i == 0;
    }
  return shown;
}

LayoutEdit edit_of(const api::LayoutEdit& request) {
  LayoutEdit edit{request.remove, request.add, request.accepted};
  if (request.tolerate != 0) edit.tolerance = request.tolerate;
  return edit;
}

std::string encode_health(const PartitionHealth& health) {
  std::string out;
  Writer w(out);
  w.varint(health.copies_owed);
  w.varint(health.behind);
  w.varint(health.verified_ago.size());
  for (uint64_t age : health.verified_ago) w.varint(age);
  return out;
}

Result<PartitionHealth> decode_health(std::string_view bytes) {
  Reader r(bytes);
  PartitionHealth health;
  health.copies_owed = r.varint();
  health.behind = r.varint();
  uint64_t count = r.varint();
  for (uint64_t i = 0; i < count && i < kHealthPartitionsMax && r.ok(); ++i)
    health.verified_ago.push_back(r.varint());
  if (!r.done()) return fail(ErrorCode::kInvalid, "malformed partition health response");
  return health;
}

}  // namespace

LayoutAdmin::LayoutAdmin(AdminRegistry& admin, Runtime runtime, Cluster& cluster, Peers& peers,
                         HealthWatch& watch, std::function<PartitionHealth()> health)
    : runtime_(runtime),
      cluster_(cluster),
      peers_(peers),
      watch_(watch),
      health_(std::move(health)) {
  admin.on(api::kGetLayout, &LayoutAdmin::show, this);
  admin.on(api::kPlanLayout, &LayoutAdmin::plan, this);
  admin.on(api::kApplyLayout, &LayoutAdmin::apply, this);
  admin.on(api::kRevertLayout, &LayoutAdmin::revert, this);
  admin.on(api::kRemoveNode, [this](api::ByNode one) { return apply({.remove = {one.node}}); });
  admin.on(api::kCheckNode, &LayoutAdmin::check, this);
  admin.on(api::kPlanRecovery, &LayoutAdmin::plan_recovery, this);
  admin.on(api::kRecover, &LayoutAdmin::recover, this);
  admin.questions[kPartitionsAsked] = [this](auto) {
    return peer_answer(encode_health(health_()));
  };
  admin.status.emplace_back([this](api::ClusterStatus& status) { status.change = change(); });
  admin.problems.emplace_back([this] { return change_problems(); });
}

Result<api::LayoutState> LayoutAdmin::show() const {
  const auto state = cluster_.layout();
  if (!state)
    return fail(ErrorCode::kUnavailable, "the cluster has not started yet; try again in a moment");
  api::LayoutState shown{state->cluster.hex(), state->epoch, state->level,
                         describe_layout(state->current)};
  if (state->next) shown.next = describe_layout(*state->next);
  shown.change = change();
  for (const NodeId& node : state->departed) shown.taken_out.push_back(node.hex());
  for (const GatewayNode& one : state->gateways) shown.gateways.push_back({one.id.hex(), one.name});
  return shown;
}

Task<Result<api::LayoutApplied>> LayoutAdmin::apply(api::LayoutEdit request) {
  CO_TRY_STATUS(co_await cluster_.planner().apply(edit_of(request)));
  co_return api::LayoutApplied{.started = true};
}

Task<Result<api::LayoutReverted>> LayoutAdmin::revert() {
  CO_TRY_STATUS(co_await cluster_.leader().revert());
  co_return api::LayoutReverted{.taken_back = true};
}

Task<Result<api::Recovered>> LayoutAdmin::recover(api::LostNodes request) {
  CO_TRY_STATUS(co_await cluster_.recovery().recover(std::move(request.lost)));
  co_return api::Recovered{cluster_.layout()->cluster.hex()};
}

Task<Result<NamedNode>> LayoutAdmin::find_patiently(std::string name, Meant meant) {
  const TimePoint until = runtime_.clock.after(kNewsTravel);
  Result<NamedNode> found = cluster_.roster().find(name, meant);
  while (found.is(ErrorCode::kNotFound) && runtime_.clock.now() < until) {
    co_await runtime_.clock.sleep(kLooksAgain);
    found = cluster_.roster().find(name, meant);
  }
  co_return found;
}

Task<Result<api::LayoutPlan>> LayoutAdmin::plan(api::LayoutEdit request) {
  api::LayoutPlan shown;
  for (const std::string& name : request.remove) {
    CO_TRY(NamedNode node, co_await find_patiently(name, Meant::kMember));
    shown.remove.push_back({node.id.hex(), node.name});
  }
  for (const std::string& name : request.add) {
    CO_TRY(NamedNode node, co_await find_patiently(name, Meant::kNoMember));
    shown.add.push_back({node.id.hex(), node.name});
  }
  CO_TRY(const LayoutPlan plan, co_await cluster_.planner().plan(edit_of(request)));
  shown.what = plan.what, shown.problems = plan.problems, shown.dangers = plan.dangers;
  shown.copies = plan.joint.next->copies;
  shown.partition_copies_to_move = plan.moves, shown.bytes_to_move = plan.bytes;
  for (const PlannedMoves& node : plan.nodes)
    shown.nodes.push_back({node.name, node.in, node.out, node.in_bytes, node.out_bytes});
  co_return shown;
}

// What the operator has to know before members are given up.
Task<Result<api::RecoveryPlan>> LayoutAdmin::plan_recovery(api::LostNodes request) {
  CO_TRY(RecoveryPlan plan, co_await cluster_.recovery().plan(std::move(request.lost)));
  std::vector<Asked> answers;
  Scope scope;
  for (const RecoveryPlan::Node& node : plan.nodes)
    if (node.answers && !node.lost) scope.spawn(ask(node.id, answers));
  co_await scope.join();
  const auto state = cluster_.layout();
  api::RecoveryPlan shown{.problems = plan.problems,
                          .remains = {plan.partitions, plan.remains.gone, plan.remains.no_quorum,
                                      plan.remains.no_bodies},
                          .coded = state && state->current.has_columns()};
  for (const RecoveryPlan::Node& node : plan.nodes) {
    api::RecoveryNode one{node.id.hex(), node.name, node.lost, node.answers};
    one.rolled_back = node.rolled_back, one.newest = node.newest;
    if (node.silent) one.silent_ms = ms_of(*node.silent);
    for (const Asked& asked : answers)
      if (asked.node == node.id && asked.health) one.partitions_behind = asked.health->behind;
    shown.nodes.push_back(std::move(one));
  }
  co_return shown;
}

std::optional<api::LayoutChange> LayoutAdmin::change() const {
  auto state = cluster_.layout();
  if (!state || !state->joint()) return {};
  const ChangeView* view = cluster_.mover().view();
  if (!view) return api::LayoutChange{state->epoch};
  api::ChangeProgress progress{.partition_copies_to_move = view->moves(),
                               .partition_copies_moved = view->moves_done(),
                               .bytes_to_move = view->bytes(),
                               .bytes_moved = view->bytes_done(),
                               .partitions_to_settle = view->to_settle,
                               .partitions_settled = view->settled,
                               .elapsed_ms = view->elapsed_ms,
                               .left_ms = view->left_ms,
                               .waits = view->waits};
  for (const ChangeView::Node& node : view->nodes) {
    const Member* member = state->next->find(node.id);
    progress.nodes.push_back({member ? member->name : node.id.hex(), node.away, node.moves,
                              node.moves_done, node.bytes, node.bytes_done, node.error});
  }
  return api::LayoutChange{state->epoch, std::move(progress)};
}

std::string LayoutAdmin::change_line() const {
  auto state = cluster_.layout();
  if (!state || !state->joint()) return {};
  std::string line = "the layout is changing";
  const ChangeView* view = cluster_.mover().view();
  if (!view) return line;
  line +=
      fmt::format(": {} of {} partition copies moved ({} of {}), {} of {} partitions synchronized",
                  view->moves_done(), view->moves(), human_size(view->bytes_done()),
                  human_size(view->bytes()), view->settled, view->to_settle);
  const auto ms_left = static_cast<int64_t>(view->left_ms);
  if (ms_left > 0) line += ", about " + human_span(ms_left) + " remaining";
  if (!view->waits.empty()) line += "; " + view->waits;
  for (const ChangeView::Node& node : view->nodes) {
    const Member* member = state->next->find(node.id);
    if (member && !node.error.empty()) line += fmt::format("; {}: {}", member->name, node.error);
  }
  return line;
}

std::vector<Problem> LayoutAdmin::change_problems() const {
  Problem problem;
  problem.what = change_line();
  if (problem.what.empty()) return {};
  problem.kind = "layout-change", problem.severity = Severity::kNote;
  problem.over = "the layout change has ended";
  const ChangeView* view = cluster_.mover().view();
  if (!view) return {problem};
  problem.since.ms = runtime_.clock.wall_now().ms - static_cast<int64_t>(view->elapsed_ms);
  if (!view->waits.empty()) problem.severity = Severity::kWarning;
  auto state = cluster_.layout();
  std::string full;
  for (const ChangeView::Node& node : view->nodes) {
    const Member* member = state && state->next ? state->next->find(node.id) : nullptr;
    if (member && node.is_full()) full += (full.empty() ? "" : ", ") + member->name;
  }
  if (full.empty()) return {problem};
  problem.severity = Severity::kBroken;
  problem.what = fmt::format("waiting for free space on {}: {}", full, problem.what);
  problem.means = "no data is lost; the change resumes when space is available";
  problem.next = {
      "free up or add disk space on the affected nodes, or revert the change: covey layout revert"};
  return {problem};
}

Task<void> LayoutAdmin::ask(NodeId node, std::vector<Asked>& answers) {
  if (node == peers_.self()) {
    answers.push_back({node, health_()});
    co_return;
  }
  PeerMessage request;
  request.head = kPartitionsAsked;
  auto answer = co_await peers_.call(node, PeerService::kAdmin, std::move(request),
                                     runtime_.clock.after(kCheckWithin));
  if (answer)
    answers.push_back({node, decode_health(answer->head)});
  else
    answers.push_back({node, std::unexpected<Error>(answer.error())});
}

namespace {

api::WithoutMember without(const LayoutState& state, const std::vector<NodeId>& gone,
                           const std::map<NodeId, PartitionHealth>& up) {
  api::WithoutMember out;
  for (PartitionId p = 0; p < state.current.partitions(); ++p) {
    ReplicaSets sets = replica_sets(state, p);
    std::vector<NodeId> left;
    for (const NodeId& replica : sets.all())
      if (!has_node(gone, replica) && up.contains(replica)) left.push_back(replica);
    if (std::ranges::none_of(gone, [&](const NodeId& id) { return has_node(sets.all(), id); }))
      continue;
    ++out.partitions, ++out.one_copy_short;
    bool spare = !left.empty();
    for (size_t i = 0; i < left.size() && spare; ++i) {
      std::vector<NodeId> fewer = left;
      fewer.erase(fewer.begin() + static_cast<std::ptrdiff_t>(i));
      spare = sets.quorum(fewer);
    }
    if (!spare) ++out.no_further_failure;
    bool verified = true;
    for (const NodeId& replica : left) {
      const auto& ages = up.at(replica).verified_ago;
      uint64_t age = p < ages.size() ? ages[p] : 0;
      if (age == 0) verified = false;
      out.verified_within_s = std::max(out.verified_within_s, age == 0 ? 0 : age - 1);
    }
    if (!verified) ++out.unverified;
  }
  return out;
}

}  // namespace

// Is it safe to unplug this box?
Task<Result<api::NodeCheck>> LayoutAdmin::check(api::NodesToCheck request) {
  auto layout = cluster_.layout();
  if (!layout) co_return fail(ErrorCode::kUnavailable, "this node has not joined a cluster yet");
  const LayoutState state = *layout;
  CO_TRY(NamedNode node, co_await find_patiently(request.node, Meant::kAny));
  std::vector<NodeId> gone(1, node.id);
  std::optional<NodeId> second;
  std::string second_name;
  if (!request.with.empty()) {
    CO_TRY(NamedNode other, co_await find_patiently(request.with, Meant::kAny));
    if (other.id == node.id)
      co_return fail(ErrorCode::kInvalid, "both names refer to " + node.name +
                                              "; name two different nodes, or only one");
    gone.push_back(other.id), second = other.id, second_name = std::move(other.name);
  }
  const bool member =
      std::ranges::any_of(gone, [&](const NodeId& id) { return state.member(id) != nullptr; });
  std::vector<Asked> answers;
  Scope scope;
  for (const MemberStatus& one : cluster_.roster().members())
    if (cluster_.alive(one.member.id)) scope.spawn(ask(one.member.id, answers));
  co_await scope.join();
  std::map<NodeId, PartitionHealth> up;
  uint64_t owed = 0;
  for (Asked& one : answers) {
    if (!one.health) continue;
    owed += one.health->copies_owed;
    up[one.node] = std::move(*one.health);
  }
  Departure departure = co_await watch_.departure_of(node.id, second);
  std::vector<std::string>& reasons = departure.reasons;
  if (member && state.joint()) reasons.push_back(change_line());
  api::NodeCheck shown{
      .node = node.name, .safe = reasons.empty(), .reasons = reasons, .with = second_name};
  if (!member && shown.safe && !second)
    shown.reasons.push_back(
        node.name + (state.gateway(node.id)
                         ? " is a gateway, so stopping it affects only the clients connected to it"
                         : " is not a member and stores no data that the cluster needs"));
  if (!member) co_return shown;
  shown.others = std::move(departure.others);
  api::WithoutMember& left = shown.member.emplace(without(state, gone, up));
  left.without_quorum = departure.outage.no_quorum.size();
  left.without_blocks = departure.outage.no_blocks.size();
  left.without_uploads = departure.outage.no_uploads.size();
  left.with_one_copy = departure.with_one_copy;
  left.copies_owed = owed, left.changing = state.joint();
  co_return shown;
}

}  // namespace covey
