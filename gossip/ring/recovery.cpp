#include "gossip/ring/recovery.h"

#include <algorithm>

#include "gossip/ring/columns.h"

namespace covey {
namespace {

std::vector<NodeId> left_of(const std::vector<NodeId>& nodes, const std::vector<NodeId>& lost) {
  std::vector<NodeId> left;
  for (const NodeId& node : nodes)
    if (!has_node(lost, node)) left.push_back(node);
  return left;
}

// `layout` without the nodes that are lost; no members: nobody is left.
Layout left_of(const Layout& layout, const std::vector<NodeId>& lost, uint32_t epoch) {
  Layout left;
  std::vector<int> index_now;
  for (const Member& member : layout.members) {
    const bool stays = !has_node(lost, member.id);
    index_now.push_back(stays ? static_cast<int>(left.members.size()) : -1);
    if (stays) left.members.push_back(member);
  }
  const auto members = static_cast<uint32_t>(left.members.size());
  if (members == 0) return left;
  left.copies = std::min(std::max(layout.copies, kCopiesDefault), members);
  left.tolerance = members < kCopiesMax ? 1 : layout.tolerance;
  left.assignment.resize(layout.partitions());
  left.since.resize(layout.partitions());
  for (PartitionId p = 0; p < layout.partitions(); ++p) {
    auto& replicas = left.assignment[p];
    for (uint16_t old : layout.assignment[p]) {
      if (index_now[old] < 0) continue;
      replicas.push_back(static_cast<uint16_t>(index_now[old]));
      left.since[p].push_back(layout.tenure(p, layout.members[old].id).value_or(0));
    }
    if (!replicas.empty()) continue;
    for (uint32_t i = 0; i < left.copies; ++i) {
      replicas.push_back(static_cast<uint16_t>((p + i) % members));
      left.since[p].push_back(epoch);
    }
  }
  if (layout.has_columns()) number_columns(layout, left);
  return left;
}

// A partition that has lost all its old replicas continues with what its new ones have pulled.
void keep_new_replicas(const LayoutState& state, const std::vector<NodeId>& lost, Layout& now) {
  for (PartitionId p = 0; p < now.partitions(); ++p) {
    if (!left_of(state.current.replicas(p), lost).empty()) continue;
    std::vector<uint16_t> replicas;
    std::vector<uint32_t> since;
    for (const NodeId& node : state.next->replicas(p))
      if (const Member* member = now.find(node); member && replicas.size() < now.copies) {
        replicas.push_back(static_cast<uint16_t>(member - now.members.data()));
        since.push_back(*state.next->tenure(p, node));
      }
    if (replicas.empty()) continue;
    now.assignment[p] = std::move(replicas), now.since[p] = std::move(since);
    if (!now.has_columns()) continue;
    Layout numbered = now;
    number_columns(*state.next, numbered);
    now.columns[p] = std::move(numbered.columns[p]);
  }
}

bool is_outdated(const NodeId& node, const std::vector<NodeId>& among,
                 const Rejections& rejections) {
  const auto found = rejections.find(node);
  return found != rejections.end() &&
         std::ranges::any_of(found->second, [&](const NodeId& by) { return has_node(among, by); });
}

// A replica that is rejected only by other nodes stays, because its fellow replicas may have been
// offline and have even less. An arbiter's rows would name blocks that the data nodes never got.
std::vector<NodeId> replicas_to_keep(const Layout& layout, PartitionId partition,
                                     const Rejections& rejections) {
  std::vector<NodeId> replicas = layout.replicas(partition);
  if (newest_of(replicas, rejections).size() == replicas.size()) return replicas;
  const auto is_arbiter = [&layout](const NodeId& node) { return layout.find(node)->arbiter; };
  if (!std::ranges::all_of(replicas, is_arbiter)) std::erase_if(replicas, is_arbiter);
  return newest_of(std::move(replicas), rejections);
}

template <typename T>
void keep_newest(std::vector<T>& list, size_t most) {
  if (list.size() > most) list.erase(list.begin(), list.end() - static_cast<std::ptrdiff_t>(most));
}

}  // namespace

Remains remains_without(const LayoutState& state, const std::vector<NodeId>& lost) {
  Remains remains;
  for (PartitionId p = 0; p < state.current.partitions(); ++p) {
    const ReplicaSets sets = replica_sets(state, p);
    const std::vector<NodeId> left = left_of(sets.all(), lost);
    if (left.empty())
      ++remains.gone;
    else if (!sets.quorum(left))
      ++remains.no_quorum;
    const auto has_bodies = [&sets](const NodeId& node) { return sets.keeps_blocks_now(node); };
    if (sets.has_arbiter() && !left.empty() && std::ranges::none_of(left, has_bodies))
      ++remains.no_bodies;
  }
  return remains;
}

Result<LayoutState> recovered_layout(const LayoutState& state, const std::vector<NodeId>& lost,
                                     ClusterId fresh) {
  if (state.epoch > UINT32_MAX - 2 * kRecoveryEpochs)
    return fail(ErrorCode::kInvalid, "this cluster has reached the maximum number of recoveries");
  LayoutState next = state;
  next.cluster = fresh;
  next.epoch = (state.epoch / kRecoveryEpochs + 1) * kRecoveryEpochs;
  next.former.push_back({state.cluster, state.epoch});
  next.lost.insert(next.lost.end(), lost.begin(), lost.end());
  keep_newest(next.former, kFormerClustersMax);
  keep_newest(next.lost, kNodesMax);
  next.evicted.clear();  // the operator decides which nodes join a recovered cluster

  // A change that was under way goes on where both of its sides have survivors.
  Layout now = left_of(state.current, lost, next.epoch), then;
  if (state.next) then = left_of(*state.next, lost, next.epoch);
  if (state.next) keep_new_replicas(state, lost, now);
  if (now.members.empty()) std::swap(now, then);
  if (now.members.empty()) return fail(ErrorCode::kInvalid, "no nodes would remain");
  uint64_t version = state.next ? state.next->version : state.current.version;
  now.version = ++version;
  next.current = std::move(now);
  next.next.reset();
  if (then.members.empty()) return next;
  then.version = ++version;
  next.next = std::move(then);
  return next;
}

bool can_replace_the_rest(const Layout& layout, const std::vector<NodeId>& left) {
  for (PartitionId p = 0; p < layout.partitions(); ++p)
    if (!is_majority(layout.replicas(p), left)) return false;
  const auto is_left = [&left](const Member& member) { return has_node(left, member.id); };
  return 2 * static_cast<size_t>(std::ranges::count_if(layout.members, is_left)) >
         layout.members.size();
}

std::vector<NodeId> newest_of(std::vector<NodeId> nodes, const Rejections& rejections) {
  std::ranges::sort(nodes);
  std::vector<NodeId> newest;
  for (const NodeId& node : nodes)
    if (!is_outdated(node, nodes, rejections)) newest.push_back(node);
  if (newest.empty() && !nodes.empty()) newest.push_back(nodes.front());
  return newest;
}

Result<LayoutState> restored_layout(const LayoutState& state, const std::vector<NodeId>& lost,
                                    ClusterId fresh, const Rejections& rejections) {
  TRY(LayoutState recovered, recovered_layout(state, lost, fresh));
  const Layout complete = recovered.current;
  Layout all = is_restoring(state) ? *recovered.next : complete;
  Layout& newest = recovered.current;
  std::erase_if(recovered.departed, [&all](const NodeId& node) { return all.find(node); });
  for (PartitionId p = 0; p < all.partitions(); ++p) {
    const std::vector<NodeId> kept = replicas_to_keep(complete, p, rejections);
    newest.assignment[p].clear(), newest.since[p].clear();
    for (size_t i = 0; i < all.assignment[p].size(); ++i) {
      if (has_node(kept, all.members[all.assignment[p][i]].id)) {
        newest.assignment[p].push_back(all.assignment[p][i]);
        newest.since[p].push_back(all.since[p][i]);
      } else {
        all.since[p][i] = recovered.epoch;
      }
    }
  }
  if (all.has_columns()) number_columns(all, newest);
  all.version = newest.version + 1;
  recovered.next = std::move(all);
  return recovered;
}

bool is_restoring(const LayoutState& state) {
  if (!state.joint() || state.epoch % kRecoveryEpochs != 0 ||
      state.current.members != state.next->members)
    return false;
  // No replica leaves, and each one that is added has its tenure from a recovery.
  for (PartitionId p = 0; p < state.current.partitions(); ++p) {
    const std::vector<uint16_t>&old = state.current.assignment[p], &all = state.next->assignment[p];
    size_t staying = 0;
    for (size_t i = 0; i < all.size(); ++i) {
      if (std::ranges::count(old, all[i]) > 0)
        ++staying;
      else if (state.next->since[p][i] % kRecoveryEpochs != 0)
        return false;
    }
    if (staying != old.size()) return false;
  }
  return true;
}

}  // namespace covey
