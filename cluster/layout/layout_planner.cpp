#include "cluster/layout/layout_planner.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/core/human.h"
#include "base/core/log.h"
#include "gossip/ring/arbiters.h"
#include "gossip/ring/columns.h"

namespace covey {
namespace {

// Who takes the place of a node that is gone need not wait for others.
constexpr Duration kHeirSettles = std::chrono::milliseconds(250);
// Above this share of its disk a node is close to refusing writes.
constexpr uint64_t kFullPercent = 90;

std::string gigabytes(uint64_t bytes) {
  std::string tenths = std::to_string((bytes + kGiB / 20) * 10 / kGiB);
  if (tenths.size() == 1) tenths.insert(0, "0");
  return tenths.substr(0, tenths.size() - 1) + "." + tenths.back() + " GiB";
}

}  // namespace

// A change that could not move its data is not begun: while joint, writes need both layouts.
std::vector<std::string> LayoutPlanner::problems(const LayoutState& joint) const {
  size_t no_source = 0, no_target = 0;
  auto up = [this](const std::vector<NodeId>& nodes) {
    std::vector<NodeId> live;
    for (const NodeId& node : nodes)
      if (gossip_.alive(node)) live.push_back(node);
    return is_majority(nodes, live);
  };
  std::set<std::string> needed;
  for (PartitionId p = 0; p < joint.current.partitions(); ++p) {
    ReplicaSets sets = replica_sets(joint, p);
    no_source += !up(sets.current), no_target += !up(sets.next);
    for (const NodeId& node : sets.next)
      if (!gossip_.alive(node) && is_needed_for_blocks(joint, p, node))
        needed.insert(joint.next->find(node)->name);
  }
  std::vector<std::string> list;
  if (no_source > 0)
    list.push_back(human_count(no_source, "partition") +
                   " have lost their quorum: start the nodes that are down first");
  if (no_target > 0)
    list.push_back("too few of the nodes that stay are up: " + human_count(no_target, "partition") +
                   " would have no quorum");
  for (const std::string& name : needed)
    list.push_back("node " + name + " would get " + needed_blocks(*joint.next) +
                   ", and is down: start it, or remove it too");
  return list;
}

Task<void> LayoutPlanner::begin_when_settled() {
  LayoutDraft draft = drafts_.news(false);
  TimePoint now = clock_.now();
  if (draft.members != settling_.members || draft.gateways != settling_.gateways) {
    settling_ = draft;
    const bool alone = draft.heirs == draft.what.size();
    settled_at_ = now + (alone ? kHeirSettles : kCandidatesSettle);
    next_try_ = settled_at_;
  }
  if (draft.what.empty()) waits_.clear();
  if (draft.what.empty() || now < settled_at_ || now < next_try_) co_return;
  next_try_ = now + kGrowthRetry;
  Status done;
  {
    LayoutChanges::Turn turn(changes_);
    done = co_await begin_unasked(std::move(draft));
  }
  std::string waits = done ? std::string() : done.error().message;
  if (!done && waits != waits_) log_info("the layout waits: {}", waits);
  waits_ = std::move(waits);
}

// Checks by calls, since gossip alone is not enough: a node that cannot be called cannot join, and
// a member that answers keeps its place.
Task<Status> LayoutPlanner::reach_joiners(LayoutDraft draft) {
  for (const Member& member : draft.members) {
    if (layouts_.state()->current.find(member.id)) continue;
    auto answer = co_await calls_.fetch(member.id);
    if (!answer)
      co_return fail(ErrorCode::kUnavailable, "node " + member.name + " gossips, but does not " +
                                                  "answer on rpc: " + answer.error().message);
  }
  const std::vector<Member> before = layouts_.state()->current.members;
  for (const Member& member : before) {
    bool stays = std::any_of(draft.members.begin(), draft.members.end(),
                             [&](const Member& m) { return m.id == member.id; });
    if (stays) continue;
    auto answer = co_await calls_.fetch(member.id);
    if (answer || !(answer.is(ErrorCode::kUnavailable) || answer.is(ErrorCode::kTimeout)))
      co_return fail(ErrorCode::kConflict,
                     "the place of node " + member.name + " (" + short_name(member.id) +
                         ") is not given to another one: it does not gossip, but answers on rpc");
  }
  co_return Status();
}

Task<std::vector<uint64_t>> LayoutPlanner::partition_bytes() {
  const uint32_t partitions = layouts_.state()->current.partitions();
  const SizesByNode sizes =
      co_await calls_.ask_sizes(roster_.live_members(), partitions, layouts_.bytes());
  std::vector<uint64_t> bytes(partitions);
  for (PartitionId p = 0; p < partitions; ++p) bytes[p] = full_size(sizes, p).bytes;
  co_return bytes;
}

Task<Status> LayoutPlanner::begin_unasked(LayoutDraft draft) {
  const uint32_t epoch = layouts_.state()->epoch;
  CO_TRY_STATUS(co_await reach_joiners(draft));
  std::vector<uint64_t> sizes;
  if (drafts_.may_balance(draft)) sizes = co_await partition_bytes();
  if (layouts_.state()->epoch != epoch)
    co_return fail(ErrorCode::kConflict, "another change of the layout came first");
  CO_TRY(LayoutState joint, drafts_.joint_of(draft, std::move(sizes)));
  const std::vector<std::string> why_not = problems(joint);
  if (!why_not.empty()) co_return fail(ErrorCode::kUnavailable, why_not.front());
  co_return co_await begin(std::move(joint), std::move(draft.what));
}

// REQUIRES: `joint` was computed in this turn of the loop.
Task<Status> LayoutPlanner::begin(LayoutState joint, std::vector<std::string> what) {
  LayoutState base = *layouts_.state();
  // Only a call shows that a gateway has the secret of today: gossip remembers it from before a
  // rotation. Its pause lets the other changes pass.
  for (const GatewayNode& gateway : joint.gateways) {
    if (base.gateway(gateway.id) != nullptr) continue;
    const auto answer = co_await calls_.fetch(gateway.id);
    if (answer) continue;
    drafts_.pause(gateway.id, 2 * kGrowthRetry);
    co_return fail(
        ErrorCode::kUnavailable,
        "gateway " + gateway.name + " does not answer on rpc: " + answer.error().message);
  }
  for (const std::string& line : what) log_info("layout: {}", line);
  co_return co_await changes_.propose(std::move(base), std::move(joint));
}

Task<Status> LayoutPlanner::apply(LayoutEdit wish) {
  CO_TRY(LayoutPlan planned, co_await plan(wish));
  if (!planned.problems.empty()) co_return fail(ErrorCode::kUnavailable, planned.problems.front());
  if (!planned.dangers.empty() && !wish.accepted)
    co_return fail(ErrorCode::kDenied, planned.dangers.front() + "; to do it all the same: --yes");
  LayoutChanges::Turn turn(changes_);
  co_return co_await begin(std::move(planned.joint), std::move(planned.what));
}

// What a node gets must fit beside what it has. What leaves it is given up only afterwards.
void LayoutPlanner::look_for_room(LayoutPlan& plan, const NodeId& id,
                                  const LayoutPlan::Node& node) const {
  const MemberView* known = gossip_.find(id);
  if (!known || known->meta.capacity_bytes == 0 || node.in_bytes == 0) return;
  const uint64_t free = known->meta.free_bytes, capacity = known->meta.capacity_bytes;
  if (node.in_bytes > free) {
    plan.problems.push_back(node.name + " has no room: it would get " + gigabytes(node.in_bytes) +
                            " and has " + gigabytes(free) + " free");
  } else if ((free - node.in_bytes) * 100 < capacity * (100 - kFullPercent)) {
    plan.dangers.push_back(node.name + " would be nearly full: " + gigabytes(free - node.in_bytes) +
                           " of " + gigabytes(capacity) + " would be left");
  }
}

Task<Result<LayoutPlan>> LayoutPlanner::plan(LayoutEdit wish) {
  CO_TRY(LayoutDraft wanted, drafts_.draft(wish, changes_.busy()));
  const std::vector<uint64_t> sizes = co_await partition_bytes();
  CO_TRY(wanted, drafts_.draft(wish, changes_.busy()));  // the layout may have changed meanwhile
  CO_TRY(LayoutState joint, drafts_.joint_of(wanted, sizes));
  LayoutPlan plan;
  plan.what = std::move(wanted.what);
  plan.problems = problems(joint);
  std::map<NodeId, LayoutPlan::Node> nodes;
  for (const Layout* layout : {&joint.current, &*joint.next})
    for (const Member& member : layout->members) nodes[member.id].name = member.name;
  for (const Move& move : moves_of(joint.current, *joint.next)) {
    const uint64_t bytes = move.blocks ? sizes[move.partition] : 0;
    ++plan.moves, plan.bytes += bytes;
    ++nodes[move.to].in, nodes[move.to].in_bytes += bytes;
  }
  for (const Move& move : moves_of(*joint.next, joint.current))
    ++nodes[move.to].out, nodes[move.to].out_bytes += move.blocks ? sizes[move.partition] : 0;
  // Who loses its column gets both blocks of each pair: at most as much again as it has.
  for (PartitionId p = 0; p < joint.current.partitions(); ++p)
    for (const NodeId& node : joint.next->replicas(p))
      if (column_of(joint.current, p, node) && !column_of(*joint.next, p, node) &&
          node != replica_sets(joint, p).next_arbiter)
        plan.bytes += sizes[p], nodes[node].in_bytes += sizes[p];
  for (auto& [id, node] : nodes) {
    look_for_room(plan, id, node);
    plan.nodes.push_back(std::move(node));
  }
  if (joint.next->copies < joint.current.copies)
    plan.dangers.push_back("everything is kept in " +
                           human_count(joint.next->copies, "copy", "copies") + " then, not in " +
                           std::to_string(joint.current.copies));
  else if (block_copies(*joint.next) < block_copies(joint.current))
    plan.dangers.emplace_back("with an arbiter, objects are kept in 2 copies, not in 3");
  const bool lacks_data_nodes = data_members(joint.next->members).size() < kCopiesBesideArbiter &&
                                data_members(joint.current.members).size() >= kCopiesBesideArbiter;
  for (const Member& member : joint.next->members)
    if (member.arbiter && lacks_data_nodes)
      plan.dangers.push_back("arbiter " + member.name +
                             " would keep all objects, since fewer than two data nodes stay");
  plan.joint = std::move(joint);
  co_return plan;
}

void LayoutPlanner::pause(const std::vector<NodeId>& joiners) {
  for (const NodeId& node : joiners) drafts_.pause(node);
}

std::vector<Candidate> LayoutPlanner::candidates() const {
  return drafts_.candidates(waits_.empty() ? "joins as soon as the members agree" : waits_);
}

}  // namespace covey
