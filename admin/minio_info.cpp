#include "admin/minio_info.h"

#include "report/json.h"

namespace covey {

// A node stands for a server with one drive. Nodes do not tell each other how long they have run.
static Json minio_server(const NodeView& node, bool online) {
  Json drive;
  drive["endpoint"] = node.name;
  drive["state"] = online ? "ok" : "offline";
  drive["totalspace"] = node.capacity_bytes;
  drive["usedspace"] = node.used_bytes;
  drive["availspace"] = node.free_bytes;
  Json server;
  server["endpoint"] = node.name;
  server["state"] = online ? "online" : "offline";
  server["version"] = "Covey " + node.version;
  server["drives"] = Json::array({std::move(drive)});
  return server;
}

std::string minio_info(const std::vector<NodeView>& nodes, const Sizes* sizes) {
  Json info;
  info["mode"] = "online";
  info["servers"] = Json::array();
  size_t online = 0, offline = 0;
  for (const NodeView& node : nodes) {
    const bool answers = node.reachable() && !node.silent;
    if (!answers && !node.member) continue;
    ++(answers ? online : offline);
    info["servers"].push_back(minio_server(node, answers));
  }
  // With the type "Erasure", mc would print stripes and parity, which Covey does not have.
  info["backend"] = {{"backendType", "Covey"}, {"onlineDisks", online}, {"offlineDisks", offline}};
  if (!sizes) return dump(info);
  Usage all;
  for (const auto& [bucket, holds] : sizes->holds) all += holds;
  info["buckets"]["count"] = sizes->buckets.size();
  info["objects"]["count"] = std::max<int64_t>(all.objects, 0);
  info["usage"]["size"] = std::max<int64_t>(all.bytes, 0);
  return dump(info);
}

}  // namespace covey
