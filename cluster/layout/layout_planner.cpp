#include "cluster/layout/layout_planner.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/core/human.h"
#include "base/core/log.h"
#include "base/core/seeded_bug.h"
#include "gossip/ring/arbiters.h"
#include "gossip/ring/bucket_copies.h"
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

std::vector<uint64_t> partition_bytes(const Layout& layout, const SizesByNode& sizes) {
  std::vector<uint64_t> bytes(layout.partitions());
  for (PartitionId p = 0; p < bytes.size(); ++p) bytes[p] = full_size(sizes, p).bytes;
  return bytes;
}

bool has_wide_stripes(const Layout& layout, const SizesByNode& sizes) {
  return layout.has_columns() && std::ranges::any_of(layout.members, [&](const Member& member) {
           return !sizes.contains(member.id) ||
                  std::ranges::any_of(sizes.at(member.id), &PartitionSize::has_wide_stripes);
         });
}

// What the cluster loses by the change.
std::vector<std::string> lost_redundancy(const Layout& now, const Layout& next) {
  std::vector<std::string> dangers;
  if (next.tolerance < now.tolerance)
    dangers.emplace_back("the cluster would tolerate one failure instead of two");
  if (next.tolerance == 2 && bucket_copies(next.members) < bucket_copies(now.members))
    dangers.emplace_back("one zone would hold three of the five replicas, and could not fail");
  if (next.copies < std::min(now.copies, kCopiesDefault))
    dangers.push_back("all data would have " + human_count(next.copies, "copy", "copies") +
                      " instead of " + std::to_string(now.copies));
  else if (block_copies(next) < std::min(next.copies, block_copies(now)))
    dangers.emplace_back("with an arbiter, objects would have 2 copies instead of 3");
  const bool lacks_data_nodes = data_members(next.members).size() < kCopiesBesideArbiter &&
                                data_members(now.members).size() >= kCopiesBesideArbiter;
  for (const Member& member : next.members)
    if (member.arbiter && lacks_data_nodes)
      dangers.push_back("arbiter " + member.name +
                        " would store all objects, because fewer than two data nodes would remain");
  return dangers;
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
    list.push_back("no quorum for " + human_count(no_source, "partition") +
                   "; start the offline nodes first");
  if (no_target > 0)
    list.push_back("too few of the remaining nodes are online: " +
                   human_count(no_target, "partition") + " would have no quorum");
  for (const std::string& name : needed)
    list.push_back("node " + name + " would receive " + needed_blocks(*joint.next) +
                   " but is offline; start it, or remove it as well");
  return list;
}

bool LayoutPlanner::has_heir() const {
  if (!auto_layout_) return false;
  LayoutDraft draft = drafts_.replacements();
  if (draft.heirs == 0) return false;
  const Result<LayoutState> joint = drafts_.joint_of(draft, {});
  return joint && problems(*joint).empty();
}

Task<void> LayoutPlanner::begin_when_settled() {
  // A replacement goes alone, because any other move could delay or block it.
  LayoutDraft draft = !auto_layout_ ? unchanged_draft(*layouts_.state())
                      : has_heir()  ? drafts_.replacements()
                                    : drafts_.news(false);
  TimePoint now = clock_.now();
  // After a revert, the wait lets the change go first for which it was made.
  const uint32_t epoch = layouts_.state()->epoch;
  if (std::exchange(settling_epoch_, epoch) != epoch || draft.members != settling_.members ||
      draft.gateways != settling_.gateways) {
    settling_ = draft;
    const bool alone = draft.heirs == draft.what.size();
    settled_at_ = now + (alone ? kHeirSettles : kCandidatesSettle);
    next_try_ = settled_at_;
  }
  const bool is_idle = draft.what.empty() && !layouts_.state()->current.has_surplus_copies();
  if (is_idle) waits_.clear();
  if (is_idle || now < settled_at_ || now < next_try_) co_return;
  next_try_ = now + kGrowthRetry;
  Status done;
  {
    LayoutChanges::Turn turn(changes_);
    done = co_await begin_unasked(std::move(draft));
  }
  std::string waits = done ? std::string() : done.error().message;
  if (!done && waits != waits_) log_info("layout change postponed: {}", waits);
  waits_ = std::move(waits);
}

// Checks by calls, since gossip alone is not enough: a node that cannot be called cannot join, and
// a member that answers keeps its place.
Task<Status> LayoutPlanner::reach_joiners(LayoutDraft draft) {
  for (const Member& member : draft.members) {
    if (layouts_.state()->current.find(member.id)) continue;
    auto answer = co_await calls_.fetch(member.id);
    if (!answer)
      co_return fail(ErrorCode::kUnavailable,
                     "node " + member.name +
                         " responds to gossip but not to RPC requests: " + answer.error().message);
  }
  const std::vector<Member> before = layouts_.state()->current.members;
  for (const Member& member : before) {
    bool stays = std::any_of(draft.members.begin(), draft.members.end(),
                             [&](const Member& m) { return m.id == member.id; });
    if (stays) continue;
    auto answer = co_await calls_.fetch(member.id);
    if (answer || !(answer.is(ErrorCode::kUnavailable) || answer.is(ErrorCode::kTimeout)))
      co_return fail(ErrorCode::kConflict,
                     "cannot replace node " + member.name + " (" + short_name(member.id) +
                         "): it is not responding to gossip, but still responds to RPC requests");
  }
  co_return Status();
}

// A node that joins may still have blocks from an earlier membership.
Task<SizesByNode> LayoutPlanner::ask_sizes(LayoutDraft draft) {
  std::vector<NodeId> nodes = roster_.live_members();
  for (const Member& member : draft.members)
    if (!has_node(nodes, member.id) && gossip_.alive(member.id)) nodes.push_back(member.id);
  co_return co_await calls_.ask_sizes(std::move(nodes), layouts_.state()->current.partitions(),
                                      layouts_.bytes());
}

Task<Status> LayoutPlanner::begin_unasked(LayoutDraft draft) {
  const uint32_t epoch = layouts_.state()->epoch;
  CO_TRY_STATUS(co_await reach_joiners(draft));
  // Even a replacement that is too small restores some copies, so it is never held back.
  SizesByNode sizes;
  if (draft.heirs == 0) sizes = co_await ask_sizes(draft);
  if (layouts_.state()->epoch != epoch)
    co_return fail(ErrorCode::kConflict, "another layout change was started concurrently");
  draft.has_wide_stripes = has_wide_stripes(layouts_.state()->current, sizes);
  CO_TRY(LayoutState joint,
         drafts_.joint_of(draft, partition_bytes(layouts_.state()->current, sizes)));
  const std::vector<std::string> why_not = problems(joint);
  if (!why_not.empty()) co_return fail(ErrorCode::kUnavailable, why_not.front());
  CO_TRY_STATUS(check_space(joint, sizes));
  co_return co_await begin(std::move(joint), std::move(draft.what));
}

// A new node without space is left out of the next drafts, so that it holds up no other change.
Status LayoutPlanner::check_space(const LayoutState& joint, const SizesByNode& sizes) {
  std::string first;
  for (const auto& [id, node] : planned_moves(joint, sizes)) {
    const std::string why = lack_of_space(id, node);
    const bool joins = joint.current.find(id) == nullptr;
    if (joins) drafts_.set_lacks_space(id, why);
    if (first.empty() && (joins || joint.current.short_of_copies() == 0)) first = why;
  }
  if (first.empty()) return {};
  return fail(ErrorCode::kUnavailable, std::move(first));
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
    co_return fail(ErrorCode::kUnavailable,
                   "gateway " + gateway.name +
                       " is not responding to RPC requests: " + answer.error().message);
  }
  for (const std::string& line : what) log_info("layout: {}", line);
  co_return co_await changes_.propose(std::move(base), std::move(joint));
}

Task<Status> LayoutPlanner::apply(LayoutEdit wish) {
  CO_TRY(LayoutDraft wanted, drafts_.draft(wish, changes_.busy()));
  if (wish.automatic && !SEEDED_BUG("healing-trusts-gossip")) {
    CO_TRY_STATUS(co_await reach_joiners(wanted));
  }
  const SizesByNode sizes = co_await ask_sizes(std::move(wanted));
  CO_TRY(LayoutPlan planned, plan_with(wish, sizes, changes_.busy()));
  if (!planned.problems.empty()) co_return fail(ErrorCode::kUnavailable, planned.problems.front());
  if (!planned.dangers.empty() && !wish.accepted)
    co_return fail(ErrorCode::kDenied, planned.dangers.front() + "; use --yes to proceed anyway");
  if (const LayoutState base = *layouts_.state(); base.joint()) {
    log_warn("reverting the layout change: {}", kRestoringGoesFirst);
    LayoutState last = reverted(base);
    CO_TRY_STATUS(co_await changes_.propose(base, std::move(last)));
    // This node may still be busy with its last look at the reverted change, which does no harm.
    CO_TRY(planned, plan_with(wish, sizes, false));
  }
  LayoutChanges::Turn turn(changes_);
  co_return co_await begin(std::move(planned.joint), std::move(planned.what));
}

// What a node gets must fit beside what it has. What leaves it is given up only afterwards.
std::string LayoutPlanner::lack_of_space(const NodeId& id, const PlannedMoves& node) const {
  const auto known = gossip_.find(id);
  if (!known || known->meta.capacity_bytes == 0) return {};
  const uint64_t free = known->meta.free_bytes;
  // A disk is filled in whole segments, and keeps one in reserve. If `capacity` is the limit
  // instead, the disk has more.
  const uint64_t unusable =
      free < known->meta.capacity_bytes ? std::min(free, 2 * kSegmentBytes) : 0;
  if (node.missing_bytes() <= free - unusable) return {};
  return node.name + " does not have enough free space: it would receive " +
         human_size(node.missing_bytes()) + " but can store only " + human_size(free - unusable);
}

void LayoutPlanner::look_for_room(LayoutPlan& plan, const NodeId& id,
                                  const PlannedMoves& node) const {
  const auto known = gossip_.find(id);
  if (!known || known->meta.capacity_bytes == 0 || node.missing_bytes() == 0) return;
  if (std::string why = lack_of_space(id, node); !why.empty())
    return plan.problems.push_back(std::move(why));
  const uint64_t left = known->meta.free_bytes - node.missing_bytes();
  const uint64_t capacity = known->meta.capacity_bytes;
  if (left * 100 < capacity * (100 - kFullPercent))
    plan.dangers.push_back(node.name + " would be nearly full, with " + gigabytes(left) + " of " +
                           gigabytes(capacity) + " free");
}

Task<Result<LayoutPlan>> LayoutPlanner::plan(LayoutEdit wish) {
  CO_TRY(LayoutDraft wanted, drafts_.draft(wish, changes_.busy()));
  const SizesByNode sizes = co_await ask_sizes(std::move(wanted));
  co_return plan_with(wish, sizes, changes_.busy());
}

// It drafts anew, because the layout may have changed while the sizes were collected.
Result<LayoutPlan> LayoutPlanner::plan_with(const LayoutEdit& wish, const SizesByNode& sizes,
                                            bool busy) const {
  TRY(LayoutDraft wanted, drafts_.draft(wish, busy));
  wanted.has_wide_stripes = has_wide_stripes(layouts_.state()->current, sizes);
  TRY(LayoutState joint,
      drafts_.joint_of(wanted, partition_bytes(layouts_.state()->current, sizes)));
  LayoutPlan plan;
  plan.what = std::move(wanted.what);
  if (layouts_.state()->joint())
    plan.what.insert(plan.what.begin(), "the layout change in progress is reverted");
  plan.problems = problems(joint);
  for (auto& [id, node] : planned_moves(joint, sizes)) {
    plan.moves += node.in, plan.bytes += node.in_bytes;
    look_for_room(plan, id, node);
    plan.nodes.push_back(std::move(node));
  }
  std::ranges::move(lost_redundancy(joint.current, *joint.next), std::back_inserter(plan.dangers));
  if (wish.automatic && !wish.remove.empty()) {
    // A missing answer would make the data look smaller than it is.
    for (const Member& member : joint.next->members)
      if (!sizes.contains(member.id))
        plan.problems.push_back("node " + member.name + " is not responding");
    plan.problems.insert(plan.problems.end(), plan.dangers.begin(), plan.dangers.end());
    if (SEEDED_BUG("healing-ignores-limits")) plan.problems = plan.dangers = {};
  }
  plan.joint = std::move(joint);
  return plan;
}

void LayoutPlanner::pause(const std::vector<NodeId>& joiners) {
  for (const NodeId& node : joiners) drafts_.pause(node);
}

std::vector<Candidate> LayoutPlanner::candidates() const {
  return drafts_.candidates(
      waits_.empty() ? "it will join as soon as the members approve the layout change" : waits_);
}

}  // namespace covey
