#include "admin/verdict.h"

#include <fmt/format.h>

#include <algorithm>

#include "admin/paths.h"
#include "admin/roles.h"
#include "base/core/human.h"
#include "gossip/ring/arbiters.h"

namespace covey {
namespace {

bool votes(const NodeView& node) {
  if (!node.answers()) return false;
  const auto says = [&node](const char* kind) { return node.own_problem(kind) != nullptr; };
  return !says("does-not-vote") && !says("given-up") && !says("outdated-release");
}

// Nobody knows whether a stall will end, so the node cannot stand in for another one meanwhile.
bool stalls(const NodeView& node) {
  return std::ranges::any_of(node.problems, [&node](const Problem& problem) {
    return problem.kind == "disk-slow" && problem.node == node.name &&
           problem.severity != Severity::kNote;
  });
}

ServingNodes dependable_nodes(const std::vector<NodeView>& nodes) {
  ServingNodes serving = serving_nodes(nodes);
  for (const NodeView& node : nodes)
    if (stalls(node) || node.own_problem(kTooManyOpenFiles) != nullptr) serving.erase(node.id);
  return serving;
}

// An available bucket acknowledges a write that only one node has.
bool may_have_only_copy(const NodeView& box, const std::vector<BucketRef>* buckets) {
  const auto is_available = [](const BucketRef& bucket) { return bucket->space.available; };
  const bool any_available =
      buckets == nullptr || std::any_of(buckets->begin(), buckets->end(), is_available);
  return box.own_problem("rows-wait") != nullptr || (box.copies_owed > 0 && any_available);
}

void add_outage_reasons(const std::vector<NodeView>& nodes, const NodeId& box, Departure& out) {
  const Outage& outage = out.outage;
  if (!outage.no_quorum.empty())
    out.reasons.push_back(
        fmt::format("{} of its partitions would lose quorum and reject reads and writes",
                    outage.no_quorum.size()));
  for (const NodeView& node : nodes) {
    if (!outage.any() || node.id == box || !node.member) continue;
    if (stalls(node)) out.reasons.push_back("a disk on node " + node.name + " is not responding");
    if (!node.sample_error.empty())
      out.reasons.push_back("node " + node.name + " is unreliable: " + node.sample_error);
    if (const Problem* shortage = node.own_problem(kTooManyOpenFiles))
      out.reasons.push_back(shortage->what);
  }
  if (!outage.no_blocks.empty())
    out.reasons.push_back(fmt::format("objects in {} of its partitions could become unreadable: {}",
                                      outage.no_blocks.size(),
                                      who_has_gaps(nodes, outage.no_blocks, &box)));
  if (!outage.no_uploads.empty())
    out.reasons.push_back(fmt::format(
        "{} of its partitions would reject uploads, because too few other nodes accept new data",
        outage.no_uploads.size()));
}

// Each node needs a quorum among those that it still reaches.
void add_path_reasons(const LayoutState& layout, const std::vector<NodeView>& nodes,
                      const NodeId& box, Departure& out) {
  std::vector<std::string> cut_off;
  for (const NodeView& node : nodes) {
    if (node.id == box || !node.member || !votes(node)) continue;
    std::set<NodeId> lost = out_of_reach(nodes, node, &box);
    if (lost.empty()) continue;
    ServingNodes serving = dependable_nodes(nodes);
    lost.insert(box);
    for (const NodeId& other : lost) serving.erase(other);
    Outage outage = outage_of(layout, serving);
    if (!outage.no_quorum.empty()) cut_off.push_back(node.name);
    if (outage.no_quorum.size() > out.outage.no_quorum.size()) out.outage = std::move(outage);
  }
  std::ranges::sort(cut_off);
  if (!cut_off.empty())
    out.reasons.push_back(fmt::format("{} would be unable to reach a majority and would return 503",
                                      fmt::join(cut_off, ", ")));
}

void add_waiting_reasons(const std::vector<NodeView>& nodes, const NodeId& box, Departure& out) {
  uint64_t owed = 0;
  uint64_t behind = 0;
  for (const NodeView& node : nodes) {
    if (!node.member && node.role != "joins") continue;
    owed += node.copies_owed;
    if (node.id != box) behind += node.partitions_behind;
    // After a start a node is healthy before it has read its index, which may have rotted.
    if (node.id != box && node.metadata_unchecked)
      out.reasons.push_back("node " + node.name + " is still checking its metadata");
  }
  if (owed > 0)
    out.reasons.push_back(fmt::format("other nodes are still waiting for {}",
                                      human_count(owed, "block copy", "block copies")));
  if (behind > 0)
    out.reasons.push_back(
        fmt::format("the other nodes are still synchronizing {} because one of them was offline",
                    human_count(behind, "partition")));
}

}  // namespace

ServingNodes serving_nodes(const std::vector<NodeView>& nodes) {
  ServingNodes serving;
  for (const NodeView& node : nodes) {
    const auto refuses_rows = [](const Problem& problem) {
      return problem.kind == "disk-full" && problem.refuses_writes;
    };
    const bool takes_uploads =
        !node.no_room && std::none_of(node.problems.begin(), node.problems.end(), refuses_rows);
    if (votes(node)) serving[node.id] = {takes_uploads, node.gaps};
  }
  return serving;
}

std::string who_has_gaps(const std::vector<NodeView>& nodes,
                         const std::vector<PartitionId>& partitions, const NodeId* except) {
  const auto meets = [&partitions](const std::set<PartitionId>& some) {
    return std::any_of(partitions.begin(), partitions.end(),
                       [&some](PartitionId p) { return some.contains(p); });
  };
  std::vector<std::string> parts;
  for (const NodeView& node : nodes) {
    if (!votes(node) || (except != nullptr && node.id == *except)) continue;
    if (meets(node.gaps.lacking))
      parts.push_back("node " + node.name + " is missing blocks");
    else if (meets(node.gaps.unchecked))
      parts.push_back("node " + node.name + " has not checked its blocks yet");
  }
  const auto has_narrow = [&](const NodeView& node) { return meets(node.gaps.narrow); };
  if (parts.empty() && std::ranges::any_of(nodes, has_narrow))
    return "some of them are erasure-coded 2+1, which tolerates only one failure";
  // While the layout changes, the quorum may rest on a replica that has no blocks to check yet.
  if (parts.empty()) return "too few of the nodes that store the blocks are responding";
  return fmt::format("{}", fmt::join(parts, ", "));
}

Departure judge_departure(const LayoutState& layout, const std::vector<NodeView>& nodes,
                          const NodeId& box, const std::vector<BucketRef>* buckets) {
  Departure out;
  out.outage = outage_without(layout, dependable_nodes(nodes), box);
  add_outage_reasons(nodes, box, out);
  add_path_reasons(layout, nodes, box, out);
  out.with_one_copy = partitions_with_one_copy(layout.current, nodes, &box);
  if (layout.member(box) != nullptr) add_waiting_reasons(nodes, box, out);
  const auto view = std::find_if(nodes.begin(), nodes.end(),
                                 [&box](const NodeView& node) { return node.id == box; });
  if (view == nodes.end()) return out;
  out.has_only_copy = may_have_only_copy(*view, buckets);
  if (out.has_only_copy)
    out.reasons.emplace_back("it may have the only copy of some writes to `available` buckets");
  if (view->arbiter && view->block_bytes > 0 && !out.outage.any() &&
      block_copies(layout.current) < layout.current.copies)
    out.reasons.push_back("it is still transferring " + human_size(view->block_bytes) +
                          " of blocks to the data nodes");
  if (view->leaving > 0)
    out.reasons.push_back("it is still transferring " + human_count(view->leaving, "partition"));
  return out;
}

Departure judge_departures(const LayoutState& layout, std::vector<NodeView> nodes,
                           const std::vector<NodeId>& gone, const std::vector<BucketRef>* buckets) {
  if (gone.size() == 1) return judge_departure(layout, nodes, gone.front(), buckets);
  for (NodeView& node : nodes) node.silent = node.silent || has_node(gone, node.id);
  Departure all;
  for (const NodeView& node : nodes) {
    if (!has_node(gone, node.id)) continue;
    const Departure one = judge_departure(layout, nodes, node.id, buckets);
    for (const auto list : {&Outage::no_quorum, &Outage::no_uploads, &Outage::no_blocks}) {
      std::vector<PartitionId> both;
      std::ranges::set_union(all.outage.*list, one.outage.*list, std::back_inserter(both));
      all.outage.*list = std::move(both);
    }
    all.has_only_copy = all.has_only_copy || one.has_only_copy;
    all.with_one_copy = std::max(all.with_one_copy, one.with_one_copy);
    for (const std::string& reason : one.reasons) all.reasons.push_back(node.name + ": " + reason);
  }
  return all;
}

bool any_two_may_fail(const LayoutState& layout, const std::vector<NodeView>& nodes,
                      const std::vector<BucketRef>* buckets) {
  if (layout.current.tolerance < 2 || !tolerates_two_failures(layout, dependable_nodes(nodes)))
    return false;
  std::set<std::string> relays;
  for (const NodeView& node : nodes) {
    if (node.member && may_have_only_copy(node, buckets)) return false;
    if (!node.detours) continue;
    for (const api::Path& path : *node.detours) {
      if (node.member && path.way == kWayNone &&
          layout.member(NodeId::from_hex(path.to).value_or(NodeId())))
        return false;
      relays.insert(path.relay);
    }
  }
  // There are many pairs, so only those with a relay are judged.
  for (const NodeView& relay : nodes)
    for (const NodeView& other : nodes)
      if (relays.contains(relay.id.hex()) && other.member && other.id != relay.id &&
          judge_departures(layout, nodes, {relay.id, other.id}, buckets).breaks_something())
        return false;
  return true;
}

}  // namespace covey
