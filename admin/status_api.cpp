#include "admin/status_api.h"

#include <algorithm>
#include <cstring>

#include "admin/erasure_figures.h"
#include "admin/problem_messages.h"
#include "admin/redundancy.h"
#include "admin/roles.h"
#include "admin/room.h"
#include "gossip/ring/arbiters.h"
#include "gossip/ring/bucket_copies.h"
#include "report/version.h"

namespace covey {
namespace {

api::Node describe_node(const NodeView& node, const NodeId& self) {
  return {.id = node.id.hex(),
          .name = node.name,
          .zone = node.zone,
          .address = node.address,
          .version = node.version,
          .state = node.state,
          .self = node.id == self,
          .member = node.member,
          .answers = node.answers(),
          .last_seen_ms = ms_of(node.since_seen),
          .capacity_bytes = node.capacity_bytes,
          .used_bytes = node.used_bytes,
          .free_bytes = node.free_bytes,
          .slow = node.slow,
          .copies_owed = node.copies_owed,
          .partitions_behind = node.partitions_behind,
          .partitions_incomplete = node.gaps.unchecked.size() + node.gaps.lacking.size(),
          .rows_behind = node.rows_behind,
          .behind_because = node.behind_because,
          .quarantined = node.quarantined,
          .role = node.role,
          .partitions_to_hand_over = node.leaving,
          .to_repair = node.to_repair,
          .arbiter = node.arbiter,
          .cache = node.cache,
          .disk_reads = node.disk_reads,
          .disk = node.disk.empty() ? std::nullopt : std::optional(node.disk)};
}

// What mends them, each step once: for programs that were written before problems had theirs.
std::vector<std::string> steps_of(const std::vector<Problem>& problems) {
  std::vector<std::string> steps;
  for (const Problem& problem : problems)
    for (const std::string& step : problem.next)
      if (std::find(steps.begin(), steps.end(), step) == steps.end()) steps.push_back(step);
  return steps;
}

}  // namespace

Task<Result<api::ClusterStatus>> StatusApi::show() {
  std::vector<NodeView> nodes = co_await view_.collect();
  // As people count: node2 before node10.
  std::sort(nodes.begin(), nodes.end(), [](const NodeView& a, const NodeView& b) {
    int order = ::strverscmp(a.name.c_str(), b.name.c_str());
    return order != 0 ? order < 0 : a.id < b.id;
  });
  Health health = co_await health_.judge(nodes);
  // A new count would wait for the nodes or disks that are in trouble.
  const SizesRef sizes = co_await health_.sizes(health.healthy);
  std::shared_ptr<const LayoutState> layout = topology_.layout();
  NodeId self = topology_.self();
  if (std::string why = health_.retired(); !why.empty())
    health.healthy = health.serves_all = health.fully_replicated = false,
    health.summary = "OUT OF SERVICE: " + why;
  api::ClusterStatus status{.healthy = health.healthy,
                            .serves_all = health.serves_all,
                            .fully_replicated = health.fully_replicated,
                            .summary = health.summary,
                            .now_ms = clock_.wall_now().ms,
                            .problems = to_api(health.problems),
                            .next = steps_of(health.problems),
                            .version = kCoveyVersion,
                            .self = self.hex(),
                            .region = region_,
                            .lost_objects = lost_objects(nodes).count,
                            .unserved = to_api(health.unserved),
                            .coding = coding_of(nodes, layout ? layout->current.tolerance : 1)};
  for (const NodeView& node : nodes) {
    status.copies_to_repair += node.copies_owed + node.to_repair;
    status.partitions_to_compare += node.partitions_behind;
    status.rows_to_repair += node.rows_behind;
    status.nodes.push_back(describe_node(node, self));
  }
  for (const auto& add_to : admin_.status) add_to(status);
  if (!layout) co_return status;
  const Layout& current = layout->current;
  status.cluster = layout->cluster.hex();
  status.layout = {
      .version = current.version,
      .epoch = layout->epoch,
      .level = layout->level,
      .copies = current.copies,
      .partitions = current.partitions(),
      .bucket_copies = current.replicas(buckets_partition(current.partitions())).size(),
      .changing = layout->joint(),
      .object_copies = block_copies(current),
      .tolerate = current.tolerance,
      .any_two_may_fail = health.tolerates_two,
      .could_tolerate_two =
          block_copies(current) == current.copies && bucket_copies(current.members) == kCopiesMax};
  if (sizes) status.contents = contents_of(*sizes, clock_.wall_now());
  status.reduced_redundancy = reduced_redundancy(current, nodes, sizes.get());
  status.zones = health_.zones(nodes);
  status.arbiters = arbiters_of(current, nodes);
  const std::optional<Growth> more = co_await growth(layout);
  // A node that is being replaced reports no free space.
  const bool replaces = std::ranges::any_of(
      current.members, [&](const Member& one) { return layout->replaced(one.id); });
  status.room = cluster_room(replaces ? *layout->next : current, nodes, more, health_.weights());
  co_return status;
}

// How much the layout would hold with one more box. That takes tens of milliseconds, so it is
// cached.
Task<std::optional<Growth>> StatusApi::growth(std::shared_ptr<const LayoutState> layout) {
  if (growth_of_ != layout->epoch || clock_.now() >= growth_until_) {
    auto compute = [layout, weights = health_.weights()] {
      return one_more_box(layout->current, weights);
    };
    growth_ = co_await cpu_.run(std::move(compute));
    growth_of_ = layout->epoch, growth_until_ = clock_.after(std::chrono::minutes(1));
  }
  co_return growth_;
}

}  // namespace covey
