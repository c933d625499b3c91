#include "cluster/layout/layout_draft.h"

#include <algorithm>

#include "base/core/human.h"
#include "base/core/seeded_bug.h"
#include "cluster/layout/change.h"
#include "gossip/ring/arbiters.h"
#include "gossip/ring/bucket_copies.h"
#include "gossip/ring/columns.h"
#include "gossip/ring/room.h"
#include "proto/protocol.h"

namespace covey {
namespace {

constexpr const char* kClosedText =
    "the cluster secret is being rotated; new nodes cannot join until the rotation finishes";
// Free-running capacities (the size of the file systems) may differ a little from start to start.
constexpr uint64_t kCapacityNoise = 20;  // a 20th

bool differs(uint64_t a, uint64_t b) {
  return std::max(a, b) - std::min(a, b) > b / kCapacityNoise;
}

void depart(std::vector<NodeId>& departed, const NodeId& node) {
  if (!has_node(departed, node)) departed.push_back(node);
  if (departed.size() > kDepartedMax) departed.erase(departed.begin());
}

bool is_listed(const LayoutState& state, const MemberView& node) {
  const GatewayNode* listed = state.gateway(node.id);
  return node.meta.role == NodeRole::kGateway && listed != nullptr &&
         listed->name == node.meta.name;
}

void add_gateway(LayoutDraft& draft, const MemberView& node) {
  std::erase_if(draft.gateways, [&](const GatewayNode& one) {
    return one.name == node.meta.name || one.id == node.id;
  });
  draft.gateways.push_back({node.id, node.meta.name});
  draft.what.push_back(node.meta.name + " joins as a gateway");
}

const Member* named(const std::vector<Member>& members, const std::string& name) {
  auto at = std::find_if(members.begin(), members.end(),
                         [&](const Member& member) { return member.name == name; });
  return at == members.end() ? nullptr : &*at;
}

Status set_tolerance(const LayoutState& state, uint64_t tolerance, LayoutDraft& draft) {
  if (tolerance != 1 && tolerance != 2)
    return fail(ErrorCode::kInvalid, "a cluster can tolerate either 1 or 2 failures");
  if (tolerance == draft.tolerance) return {};
  if (state.level < kToleranceLevel)
    return fail(ErrorCode::kInvalid,
                "tolerating two failures becomes available 10 minutes after all nodes are upgraded "
                "to this release; see `covey status`");
  draft.tolerance = static_cast<uint32_t>(tolerance);
  draft.what.emplace_back(tolerance == 2 ? "the cluster tolerates two failures, with five replicas"
                                         : "the cluster tolerates one failure");
  if (state.current.has_columns())
    draft.what.push_back(std::string("erasure-coded objects are converted to ") +
                         (tolerance == 2 ? "3+2" : "2+1") + " in the background");
  return {};
}

// Whether the members can support the draft's tolerance.
Status check_tolerance(const Layout& current, const LayoutDraft& draft) {
  if (draft.tolerance == 1) return {};
  const auto arbiter = std::ranges::find_if(draft.members, &Member::arbiter);
  if (arbiter != draft.members.end())
    return fail(ErrorCode::kInvalid,
                "a cluster with an arbiter cannot tolerate two failures; set role = \"data\" on " +
                    arbiter->name + ", or remove that node");
  const bool raises = current.tolerance == 1;
  if (draft.members.size() < kCopiesMax)
    return fail(ErrorCode::kInvalid,
                "tolerating two failures requires five data nodes, but the cluster would have " +
                    std::to_string(draft.members.size()) +
                    (raises ? "; add nodes with `covey invite`"
                            : "; add or replace a node first, or run: covey layout apply --remove "
                              "NODE --tolerate 1"));
  if (raises && bucket_copies(draft.members) < kCopiesMax)
    return fail(ErrorCode::kInvalid,
                "one zone would hold three of the five replicas, so the cluster would no longer "
                "survive the loss of that zone; add a node to one of the smaller zones");
  return {};
}

// Five replicas stay until nothing is coded 3+2. Otherwise the remaining three would need space for
// full copies of those objects.
uint32_t copies_for(const Layout& current, const LayoutDraft& draft) {
  const bool converts = current.copies == kCopiesMax && current.has_columns() &&
                        draft.has_wide_stripes && draft.members.size() >= kCopiesMax &&
                        std::ranges::none_of(draft.members, &Member::arbiter);
  return draft.tolerance == 2 || converts ? kCopiesMax : kCopiesDefault;
}

}  // namespace

LayoutDraft unchanged_draft(const LayoutState& state) {
  return {.members = state.current.members,
          .departed = state.departed,
          .gateways = state.gateways,
          .evicted = state.evicted,
          .what = {},
          .tolerance = state.current.tolerance};
}

bool LayoutDrafts::paused(const NodeId& node) const {
  auto back = taken_back_.find(node);
  return back != taken_back_.end() && clock_.now() < back->second;
}

std::string LayoutDrafts::why_waiting(const MemberView& node, const std::string& otherwise) const {
  auto state = layouts_.state();
  if (closed()) return kClosedText;
  if (node.meta.level < state->level)
    return "it is running covey " + node.meta.version +
           ", which is too old for this cluster; install the same release as on the other nodes";
  if (std::string why = why_role_waits(unchanged_draft(*state), node, false); !why.empty())
    return why;
  const Member* same = named(state->current.members, node.meta.name);
  const bool taken = same && !gossip_.silent(same->id);
  if (state->has_departed(node.id) && !taken)
    return "it was removed or replaced; to add it again, run: covey node add " + node.meta.name;
  if (taken)
    return "another member is already named " + same->name +
           "; set a different `name` in the new node's covey.toml and restart it";
  if (state->joint())
    return "a layout change is in progress; the node will join in the next change";
  if (same && !gossip_.may_inherit(node, same->id))
    return "it has the same name as an unresponsive member, and will replace that member in " +
           human_span(ms_of(kHeirWaits)) +
           " unless the member returns; to replace it now, run `covey node add " +
           short_name(node.id) + "`; to join as a separate node, set a different `name`";
  if (!settings_.auto_layout)
    return "auto_layout is disabled; run `covey layout plan`, then `covey layout apply`";
  if (paused(node.id) && node.meta.role == NodeRole::kGateway)
    return "it responds to gossip but not to RPC requests";
  if (paused(node.id)) return "the layout change that added it was reverted; retrying in a minute";
  return otherwise;
}

std::vector<Candidate> LayoutDrafts::candidates(const std::string& otherwise) const {
  std::vector<Candidate> list;
  for (MemberView& node : roster_.new_nodes()) {
    if (is_listed(*layouts_.state(), node)) continue;
    const auto shortage = shortages_.find(node.id);
    // Only the leader's finding is current.
    const bool lacks_space = shortage != shortages_.end() && roster_.leads();
    std::string waits = lacks_space ? shortage->second.why : why_waiting(node, otherwise);
    list.push_back({std::move(node), std::move(waits), lacks_space});
  }
  return list;
}

// Empty: nothing about its role stands against it. `asked`: as in add_node().
std::string LayoutDrafts::why_role_waits(const LayoutDraft& draft, const MemberView& node,
                                         bool asked) const {
  const auto state = layouts_.state();
  const MemberMeta& meta = node.meta;
  const std::string add = "covey node add " + short_name(node.id);
  if (meta.role != NodeRole::kData && state->level < kRolesLevel) return kRolesTooNew;
  if (meta.role == NodeRole::kArbiter && draft.tolerance == 2)
    return "a cluster that tolerates two failures cannot have an arbiter; set role = \"data\" in "
           "the new node's covey.toml and restart it";
  if (meta.role == NodeRole::kArbiter && !asked && state->current.copies >= kCopiesDefault &&
      std::ranges::none_of(state->current.members, &Member::arbiter))
    return "adding an arbiter reduces the number of copies from 3 to 2; to confirm, run: " + add;
  const auto same = std::ranges::find_if(draft.gateways, [&](const GatewayNode& one) {
    return one.name == meta.name && one.id != node.id;
  });
  const bool has_namesake = same != draft.gateways.end();
  const bool is_gateway = meta.role == NodeRole::kGateway;
  if ((is_gateway && named(draft.members, meta.name) != nullptr) ||
      (has_namesake && (!is_gateway || !gossip_.silent(same->id))))
    return "another node is already named " + meta.name +
           "; set a different `name` in the new node's covey.toml and restart it";
  // A gateway may be off for weeks, so only its address tells that it was wiped.
  const auto known = has_namesake ? gossip_.find(same->id) : nullptr;
  if (has_namesake && !asked && (known == nullptr || known->meta.gossip != meta.gossip))
    return "it has the same name as an offline gateway; to replace that gateway, run: " + add;
  if (is_gateway && !has_namesake && draft.gateways.size() >= kGatewaysMax)
    return "a cluster can have at most " + std::to_string(kGatewaysMax) +
           " gateways; remove an unused gateway with `covey node remove`";
  return {};
}

// As a new member, or in the place of the silent one that has its name. `asked`: by an operator,
// who knows that that one is lost.
void LayoutDrafts::add_node(LayoutDraft& draft, const MemberView& node, bool asked) const {
  if (node.meta.level < layouts_.state()->level) return;
  if (!why_role_waits(draft, node, asked).empty()) return;
  if (node.meta.role == NodeRole::kGateway) return add_gateway(draft, node);
  Member member{node.id, node.meta.name, node.meta.zone,
                std::max<uint64_t>(node.meta.capacity_bytes, 1),
                node.meta.role == NodeRole::kArbiter};
  if (const Member* same = named(draft.members, member.name)) {
    if (asked ? !gossip_.silent(same->id) : !gossip_.may_inherit(node, same->id)) return;
    depart(draft.departed, same->id);
    draft.what.push_back(member.name + " replaces the offline node of the same name");
    ++draft.heirs;
    draft.members[static_cast<size_t>(same - draft.members.data())] = std::move(member);
    return;
  }
  if (draft.members.size() >= kNodesMax) return;
  draft.what.push_back(member.name + " joins in zone " + member.zone +
                       (member.arbiter ? " as an arbiter" : ""));
  draft.members.push_back(std::move(member));
}

LayoutDraft LayoutDrafts::news(bool asked) const {
  auto state = layouts_.state();
  LayoutDraft draft = unchanged_draft(*state);
  draft.rebalances = asked;
  for (Member& member : draft.members) {
    const auto node = gossip_.find(member.id);
    if (!node || node->state != MemberState::kAlive) continue;
    const MemberMeta& meta = node->meta;
    if (meta.name != member.name && !named(draft.members, meta.name)) {
      draft.what.push_back(member.name + " is renamed to " + meta.name);
      member.name = meta.name;
    }
    if (meta.zone != member.zone) {
      draft.what.push_back(member.name + " moves from zone " + member.zone + " to " + meta.zone);
      member.zone = meta.zone;
    }
    // A role costs copies or room, so an operator has to see the plan. A gateway is removed first.
    if (asked && meta.role == (member.arbiter ? NodeRole::kData : NodeRole::kArbiter) &&
        state->level >= kRolesLevel) {
      member.arbiter = !member.arbiter;
      draft.what.push_back(member.name +
                           (member.arbiter ? " becomes an arbiter" : " becomes a data node"));
    }
    if (meta.capacity_bytes != 0 && differs(meta.capacity_bytes, member.capacity_bytes)) {
      draft.what.push_back(member.name + " changes its capacity");
      member.capacity_bytes = meta.capacity_bytes;
    }
  }
  if (uint32_t n = state->current.short_of_copies(); n > 0)
    draft.what.push_back("lost copies are restored in " + human_count(n, "partition"));
  if (lacks_bucket_copies(*state))
    draft.what.push_back("bucket names and settings are stored on " +
                         std::to_string(bucket_copies(state->current.members)) + " nodes");
  add_new_nodes(draft, asked, false);
  return draft;
}

LayoutDraft LayoutDrafts::replacements() const {
  LayoutDraft draft = unchanged_draft(*layouts_.state());
  add_new_nodes(draft, false, true);
  return draft;
}

// An operator's plan includes a node that lacks space, so that it shows how much.
void LayoutDrafts::add_new_nodes(LayoutDraft& draft, bool asked, bool only_heirs) const {
  const auto state = layouts_.state();
  if (closed()) return;
  for (const MemberView& node : roster_.new_nodes()) {
    if (paused(node.id) || state->has_departed(node.id) || is_listed(*state, node)) continue;
    const bool is_heir = node.meta.role != NodeRole::kGateway &&
                         named(state->current.members, node.meta.name) != nullptr;
    const auto shortage = shortages_.find(node.id);
    const bool waits =
        !asked && shortage != shortages_.end() && clock_.now() < shortage->second.until;
    if (is_heir || (!only_heirs && !waits)) add_node(draft, node, false);
  }
}

void LayoutDrafts::set_lacks_space(const NodeId& node, std::string why) {
  std::erase_if(shortages_, [this](const auto& one) { return !gossip_.alive(one.first); });
  if (why.empty())
    shortages_.erase(node);
  else
    shortages_[node] = {std::move(why), clock_.after(kShortagePause)};
}

bool LayoutDrafts::is_optional(const LayoutState& joint) const {
  return !restores_copies(joint, [this](const NodeId& node) { return gossip_.silent(node); });
}

Status LayoutDrafts::remove_named(LayoutDraft& draft, const std::string& name,
                                  bool automatic) const {
  TRY(NamedNode meant, roster_.find(name, Meant::kMember));
  if (std::erase_if(draft.gateways, [&](const GatewayNode& one) { return one.id == meant.id; }) >
      0) {
    draft.what.push_back("gateway " + meant.name + " leaves");
    depart(draft.departed, meant.id);
    return {};
  }
  auto at = std::find_if(draft.members.begin(), draft.members.end(),
                         [&](const Member& m) { return m.id == meant.id; });
  const bool was_evicted =
      !automatic && std::erase(draft.evicted, EvictedNode{meant.id, meant.name}) > 0;
  if (at == draft.members.end() && !was_evicted)
    return fail(ErrorCode::kInvalid, meant.name + " is not a member; see `covey node list`");
  depart(draft.departed, meant.id);
  if (was_evicted) {
    draft.what.push_back(meant.name + " will not rejoin automatically");
    return {};
  }
  draft.what.push_back(at->name + (automatic ? " is removed by self-healing" : " leaves"));
  if (automatic || SEEDED_BUG("healing-undoes-removal"))
    draft.evicted.push_back({at->id, at->name});
  if (draft.evicted.size() > kEvictedMax) draft.evicted.erase(draft.evicted.begin());
  draft.members.erase(at);
  return {};
}

Status LayoutDrafts::add_named(LayoutDraft& draft, const std::string& name, bool automatic) const {
  std::vector<MemberView> fresh = roster_.new_nodes();
  TRY(NamedNode meant, roster_.find(name, Meant::kNoMember));
  auto at = std::find_if(fresh.begin(), fresh.end(),
                         [&](const MemberView& node) { return node.id == meant.id; });
  if (at == fresh.end())
    return fail(ErrorCode::kInvalid, meant.name + " is a member already; see `covey node list`");
  if (is_listed(*layouts_.state(), *at))
    return fail(ErrorCode::kInvalid, meant.name + " is a gateway already; see `covey node list`");
  if (automatic && !layouts_.state()->is_evicted(at->id))
    return fail(ErrorCode::kConflict, meant.name + " was removed with `covey node remove`");
  std::erase(draft.departed, at->id);
  size_t lines = draft.what.size();
  add_node(draft, *at, !automatic);
  if (draft.what.size() > lines) return {};
  return fail(ErrorCode::kInvalid,
              at->meta.level < layouts_.state()->level || at->meta.role != NodeRole::kData
                  ? why_waiting(*at, {})
                  : "another member named " + meant.name + " is online");
}

// Whether every node of the wish has the name of a lost member: that member, or its replacement.
bool LayoutDrafts::only_restores(const LayoutEdit& wish) const {
  const auto concern_lost = [this](const std::vector<std::string>& names, Meant meant) {
    return std::ranges::all_of(names, [&](const std::string& name) {
      const Result<NamedNode> node = roster_.find(name, meant);
      const Member* member = node ? named(layouts_.state()->current.members, node->name) : nullptr;
      return member != nullptr && gossip_.silent(member->id);
    });
  };
  return concern_lost(wish.remove, Meant::kMember) && concern_lost(wish.add, Meant::kNoMember);
}

Result<LayoutDraft> LayoutDrafts::draft(const LayoutEdit& wish, bool busy) const {
  auto state = layouts_.state();
  if (!state) return fail(ErrorCode::kUnavailable, standing_.waits());
  const auto under_way =
      fail(ErrorCode::kConflict,
           "a layout change is in progress; try again when it has finished (see `covey status`)");
  const bool is_empty = wish.remove.empty() && wish.add.empty();
  if (state->joint() ? is_empty || wish.automatic || !is_optional(*state) || !only_restores(wish)
                     : busy)
    return under_way;
  LayoutDraft draft = is_empty && !wish.tolerance
                          ? news(true)
                          : unchanged_draft(state->joint() ? reverted(*state) : *state);
  if (wish.tolerance) {
    TRY_STATUS(set_tolerance(*state, *wish.tolerance, draft));
  }
  for (const std::string& name : wish.remove) {
    TRY_STATUS(remove_named(draft, name, wish.automatic));
  }
  if (closed() && !wish.add.empty()) return fail(ErrorCode::kConflict, kClosedText);
  for (const std::string& name : wish.add) {
    TRY_STATUS(add_named(draft, name, wish.automatic));
  }
  // With too few nodes left the wish restores nothing, and the change under way may be what does.
  if (state->joint() && (draft.members.size() < state->current.copies ||
                         data_members(draft.members).size() < block_copies(state->current)))
    return under_way;
  // One that is taken in by the same change may take the place of all that leave.
  if (draft.members.empty()) return fail(ErrorCode::kInvalid, "the last node cannot be removed");
  TRY_STATUS(check_tolerance(state->current, draft));
  return draft;
}

// A replacement or a recovery restores lost copies, and must not wait for optional moves.
bool LayoutDrafts::may_balance(const LayoutDraft& draft) const {
  return draft.members.size() > kCopiesDefault && draft.heirs == 0 &&
         layouts_.state()->current.short_of_copies() == 0 &&
         std::ranges::all_of(draft.members,
                             [this](const Member& m) { return gossip_.alive(m.id); });
}

bool LayoutDrafts::balance(LayoutDraft& draft, std::vector<uint64_t> sizes,
                           LayoutState& joint) const {
  Layout& next = *joint.next;
  // Balancing would move columns that the conversion between two erasure codes relies on.
  const bool converts =
      next.tolerance != joint.current.tolerance || joint.current.has_surplus_copies();
  if (!may_balance(draft) || converts ||
      (!draft.rebalances && moves_of(joint.current, next).empty()))
    return false;
  BalanceInput input{
      .sizes = significant_sizes(joint.current, std::move(sizes), settings_.balance_from_fill),
      .epoch = joint.epoch};
  for (const Member& member : next.members) {
    const auto node = gossip_.find(member.id);
    input.free_bytes.push_back(node != nullptr ? node->meta.free_bytes : 0);
  }
  if (!balance_layout(joint.current, input, next)) return false;
  draft.what.push_back("data is rebalanced according to node size, for a usable capacity of " +
                       human_size(weighted_room(next, input.sizes)->bytes));
  return true;
}

Result<LayoutState> LayoutDrafts::joint_of(LayoutDraft& draft, std::vector<uint64_t> sizes) const {
  LayoutState joint = *layouts_.state();
  joint.epoch += 1;
  joint.departed = draft.departed;
  joint.gateways = draft.gateways;
  joint.evicted = draft.evicted;
  std::erase_if(joint.gateways, [&](const GatewayNode& gateway) {
    return std::ranges::count(draft.members, gateway.id, &Member::id) > 0;
  });
  TRY(joint.next, assign_layout(&joint.current, draft.members, joint.current.partitions(),
                                joint.epoch, copies_for(joint.current, draft)));
  joint.next->tolerance = draft.tolerance;
  const bool shrinks = joint.current.copies > kCopiesDefault && joint.next->copies < kCopiesMax;
  if (shrinks)
    draft.what.push_back("each partition is reduced to " +
                         human_count(joint.next->copies, "replica"));
  const bool balanced = balance(draft, std::move(sizes), joint);
  if (joint.level >= kBucketCopiesLevel) add_bucket_copies(joint.current, joint.epoch, *joint.next);
  if (joint.current.has_columns()) number_columns(joint.current, *joint.next);
  if (joint.next->members != joint.current.members || joint.current.short_of_copies() > 0 ||
      lacks_bucket_copies(joint) || balanced || shrinks ||
      draft.tolerance != joint.current.tolerance)
    return joint;
  if (joint.gateways == layouts_.state()->gateways && joint.evicted == layouts_.state()->evicted)
    return fail(ErrorCode::kInvalid,
                joint.current.has_surplus_copies()
                    ? "five replicas are kept until every node reports that its erasure-coded "
                      "objects are converted to 2+1; see `covey status`"
                    : "there is nothing to change; see `covey node list`");
  joint.next = joint.current;  // nothing moves for nodes that are not members
  ++joint.next->version;
  return joint;
}

}  // namespace covey
