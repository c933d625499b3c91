#include "admin/layout_api.h"

#include "admin/reply.h"

namespace covey {
namespace {

Json layout_json(const Layout& layout) {
  Json json;
  json["version"] = layout.version;
  json["copies"] = layout.copies;
  json["bucket_copies"] = layout.replicas(buckets_partition(layout.partitions())).size();
  json["partitions"] = layout.partitions();
  std::vector<uint32_t> held(layout.members.size()), first(layout.members.size());
  for (const auto& replicas : layout.assignment)
    for (size_t i = 0; i < replicas.size(); ++i) ++held[replicas[i]], first[replicas[i]] += i == 0;
  json["members"] = Json::array();
  for (size_t i = 0; i < layout.members.size(); ++i) {
    const Member& member = layout.members[i];
    Json m;
    m["id"] = member.id.hex(), m["name"] = member.name, m["zone"] = member.zone;
    m["capacity_bytes"] = member.capacity_bytes;
    m["partitions"] = held[i], m["first_in"] = first[i];
    json["members"].push_back(std::move(m));
  }
  return json;
}

}  // namespace

HttpResponse LayoutApi::show() const {
  auto layout = topology_.layout();
  if (!layout) return not_started("the cluster");
  Json json;
  json["cluster"] = layout->cluster.hex();
  json["epoch"] = layout->epoch;
  json["level"] = layout->level;
  json["current"] = layout_json(layout->current);
  if (layout->next) json["next"] = layout_json(*layout->next);
  Json change = sources_.change();
  if (!change.is_null()) json["change"] = std::move(change);
  json["taken_out"] = Json::array();
  for (const NodeId& node : layout->departed) json["taken_out"].push_back(node.hex());
  return reply(200, json);
}

Task<HttpResponse> LayoutApi::layout(std::string method, std::string verb, Json body) {
  if (method == "GET" && verb.empty()) co_return show();
  bool changes = false;
  for (const char* known : {"plan", "apply", "revert", "recovery", "recover", "read-only"})
    changes |= method == "POST" && verb == known;
  if (changes) co_return co_await act(std::move(verb), std::move(body));
  co_return error_reply(ErrorCode::kInvalid,
                        "GET layout, or POST layout/plan, /apply, /revert, /recovery, /recover "
                        "or /read-only");
}

Task<HttpResponse> LayoutApi::nodes(std::string method, std::string name, std::string verb) {
  Json body;
  if (method == "GET" && verb == "check") {
    body["node"] = name;
    co_return co_await act("check", std::move(body));
  }
  if (method == "DELETE" && verb.empty()) {
    body["remove"].push_back(name);
    co_return co_await act("apply", std::move(body));
  }
  co_return error_reply(ErrorCode::kInvalid, "DELETE nodes/NAME, or GET nodes/NAME/check");
}

Task<HttpResponse> LayoutApi::act(std::string verb, Json body) {
  auto done = co_await sources_.act(std::move(verb), std::move(body));
  if (!done) co_return error_reply(done.error());
  co_return reply(200, *done);
}

}  // namespace covey
