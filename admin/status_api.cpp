#include "admin/status_api.h"

#include <algorithm>
#include <cstring>

#include "admin/erasure_figures.h"
#include "admin/reply.h"
#include "admin/room.h"
#include "report/version.h"

namespace covey {
namespace {

Json node_json(const NodeView& node, const NodeId& self) {
  Json json;
  json["id"] = node.id.hex();
  json["name"] = node.name;
  json["zone"] = node.zone;
  json["address"] = node.address;
  json["version"] = node.version;
  json["state"] = node.state;
  json["self"] = node.id == self;
  json["member"] = node.member;
  json["answers"] = node.reachable() && !node.silent;
  json["last_seen_ms"] = ms_of(node.since_seen);
  json["capacity_bytes"] = node.capacity_bytes;
  json["used_bytes"] = node.used_bytes;
  json["free_bytes"] = node.free_bytes;
  if (node.slow)
    json["slow_used_bytes"] = node.slow->used_bytes,
    json["slow_free_bytes"] = node.slow->free_bytes;
  json["copies_owed"] = node.copies_owed;
  json["partitions_behind"] = node.partitions_behind;
  json["partitions_incomplete"] = node.gaps.unchecked.size() + node.gaps.lacking.size();
  json["rows_behind"] = node.rows_behind;
  json["behind_because"] = node.behind_because;
  json["quarantined"] = node.quarantined;
  json["role"] = node.role;
  json["partitions_to_hand_over"] = node.leaving;
  json["to_repair"] = node.to_repair;
  return json;
}

// What mends them, each step once: for programs that were written before problems had theirs.
Json steps_of(const std::vector<Problem>& problems) {
  Json steps = Json::array();
  for (const Problem& problem : problems)
    for (const std::string& step : problem.next)
      if (std::find(steps.begin(), steps.end(), step) == steps.end()) steps.push_back(step);
  return steps;
}

}  // namespace

Task<HttpResponse> StatusApi::show() {
  std::vector<NodeView> nodes = co_await view_.collect();
  // As people count: node2 before node10.
  std::sort(nodes.begin(), nodes.end(), [](const NodeView& a, const NodeView& b) {
    int order = ::strverscmp(a.name.c_str(), b.name.c_str());
    return order != 0 ? order < 0 : a.id < b.id;
  });
  std::shared_ptr<const LayoutState> layout = topology_.layout();
  NodeId self = topology_.self();
  Health health = health_.judge(nodes);
  if (std::string why = health_.retired(); !why.empty())
    health.healthy = health.serves_all = health.fully_replicated = false,
    health.summary = "OUT OF SERVICE: " + why;
  Json rotation = sources_.rotation();
  Json json;
  if (flag_of(rotation, "rotating")) json["secret_rotation"] = std::move(rotation);
  json["healthy"] = health.healthy;
  json["serves_all"] = health.serves_all;
  json["fully_replicated"] = health.fully_replicated;
  json["summary"] = health.summary;
  json["now_ms"] = clock_.wall_now().ms;
  json["problems"] = to_json(health.problems);
  json["next"] = steps_of(health.problems);
  json["version"] = kCoveyVersion;
  json["self"] = self.hex();
  json["region"] = sources_.region;
  uint64_t owed = 0;
  for (const NodeView& node : nodes) owed += node.copies_owed + node.to_repair;
  json["copies_to_repair"] = owed;
  uint64_t partitions = 0, rows = 0;
  for (const NodeView& node : nodes) partitions += node.partitions_behind, rows += node.rows_behind;
  json["partitions_to_compare"] = partitions;
  json["rows_to_repair"] = rows;
  json["lost_objects"] = lost_objects(nodes).count;
  json["unserved"] = to_json(health.unserved);
  if (layout) {
    json["cluster"] = layout->cluster.hex();
    json["layout"] = {
        {"version", layout->current.version},
        {"epoch", layout->epoch},
        {"level", layout->level},
        {"copies", layout->current.copies},
        {"partitions", layout->current.partitions()},
        {"bucket_copies",
         layout->current.replicas(buckets_partition(layout->current.partitions())).size()},
        {"changing", layout->joint()}};
    Json change = sources_.change();
    if (!change.is_null()) json["change"] = std::move(change);
    std::optional<Growth> more = co_await growth(layout);
    if (Json room = room_json(layout->current, nodes, more); !room.is_null())
      json["room"] = std::move(room);
  }
  json["coding"] = coding_json(nodes);
  for (const auto& feature : features_) feature->add_status(json);
  json["nodes"] = Json::array();
  for (const NodeView& node : nodes) json["nodes"].push_back(node_json(node, self));
  co_return reply(200, json);
}

// How much the layout would hold with one more box: some tens of milliseconds, once for each
// layout.
Task<std::optional<Growth>> StatusApi::growth(std::shared_ptr<const LayoutState> layout) {
  if (growth_of_ != layout->epoch) {
    auto compute = [layout] { return one_more_box(layout->current); };
    growth_ = co_await cpu_.run(std::move(compute));
    growth_of_ = layout->epoch;
  }
  co_return growth_;
}

}  // namespace covey
