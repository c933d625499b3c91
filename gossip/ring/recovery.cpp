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
  left.copies = std::min<uint32_t>(kCopiesMax, members);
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
    return fail(ErrorCode::kInvalid, "this cluster was recovered too many times");
  LayoutState next = state;
  next.cluster = fresh;
  next.epoch = (state.epoch / kRecoveryEpochs + 1) * kRecoveryEpochs;
  next.former.push_back({state.cluster, state.epoch});
  next.lost.insert(next.lost.end(), lost.begin(), lost.end());
  keep_newest(next.former, kFormerClustersMax);
  keep_newest(next.lost, kNodesMax);

  // A change that was under way goes on where both of its sides have survivors.
  Layout now = left_of(state.current, lost, next.epoch), then;
  if (state.next) then = left_of(*state.next, lost, next.epoch);
  if (now.members.empty()) std::swap(now, then);
  if (now.members.empty()) return fail(ErrorCode::kInvalid, "nobody would be left");
  uint64_t version = state.next ? state.next->version : state.current.version;
  now.version = ++version;
  next.current = std::move(now);
  next.next.reset();
  if (then.members.empty()) return next;
  then.version = ++version;
  next.next = std::move(then);
  return next;
}

}  // namespace covey
