#include "box/join_plan.h"

#include <sstream>

#include "base/core/text.h"
#include "config/config.h"

#include <algorithm>

namespace covey {
namespace {

constexpr size_t kNamesShownMax = 5;

std::string list(const std::vector<std::string>& names) {
  std::string text;
  for (size_t i = 0; i < std::min(names.size(), kNamesShownMax); ++i)
    text += (i == 0 ? "" : ", ") + names[i];
  return names.size() > kNamesShownMax ? text + ", ..." : text;
}

}  // namespace

api::Box to_api(const Box& box) {
  return {box.node.hex(), box.cluster ? box.cluster->hex() : "", box.others, box.buckets, box.alone,
          box.seeds};
}

Box box_from(const api::Box& told) {
  return {NodeId::from_hex(told.node).value_or(NodeId()),
          ClusterId::from_hex(told.cluster),
          told.others,
          told.buckets,
          told.alone,
          told.seeds};
}

Result<JoinWay> way_to_join(const Box& box, const ClusterId& cluster) {
  if (!box.cluster) return JoinWay::kFresh;
  if (*box.cluster == cluster && !box.alone) return JoinWay::kBack;
  if (*box.cluster == cluster && !box.buckets.empty())
    return fail(
        ErrorCode::kConflict,
        "this node is a clone with the same cluster ID but its own separate data (buckets: " +
            list(box.buckets) +
            "). Nothing was changed. If any objects exist only on this node, copy them to "
            "the cluster with an S3 client. Then stop covey on this node, move meta_dir "
            "and data_dirs aside, and join again");
  if (!box.others.empty())
    return fail(ErrorCode::kConflict,
                "this node is a member of another cluster, together with " + list(box.others) +
                    "; nothing was changed. Remove it from that cluster with `covey node remove` "
                    "and wait until that cluster is healthy. Then stop covey on this node, move "
                    "meta_dir and data_dirs aside, and join again");
  if (!box.buckets.empty())
    return fail(ErrorCode::kConflict,
                "this node already has its own cluster, which contains data (buckets: " +
                    list(box.buckets) +
                    "); nothing was changed. To keep the data, run `covey invite` on this node and "
                    "`covey join` on the empty nodes. Alternatively, copy the buckets to the other "
                    "cluster, delete them from this node, and join again");
  return JoinWay::kDiscard;
}

std::vector<SettingValue> RoleSettings::values() const {
  std::vector<SettingValue> given;
  for (const auto& [name, text] : {std::pair("role", &role), std::pair("cache_dir", &cache_dir),
                                   std::pair("cache_size", &cache_size)})
    if (!text->empty()) given.emplace_back(name, toml_text(*text));
  return given;
}

api::JoinRequest to_api(const Joining& joining) {
  return {
      joining.secret.hex(),           joining.cluster.hex(),   joining.name,     joining.zone,
      joined(joining.advertise, ","), joining.seeds,           joining.accepted, joining.role.role,
      joining.role.cache_dir,         joining.role.cache_size, joining.settings};
}

Result<Joining> joining_from(const api::JoinRequest& request) {
  auto secret = ClusterSecret::parse(request.secret);
  auto cluster = ClusterId::from_hex(request.cluster);
  if (!secret || !cluster)
    return fail(
        ErrorCode::kInvalid,
        "a join request requires a cluster secret and a cluster ID; use `covey join TOKEN`");
  std::vector<std::string> advertise;
  std::istringstream hosts(request.advertise);
  for (std::string host; std::getline(hosts, host, ',');) advertise.push_back(host);
  return Joining{*secret,          *cluster,
                 request.name,     request.zone,
                 advertise,        request.seeds,
                 request.accepted, {request.role, request.cache_dir, request.cache_size},
                 request.settings};
}

}  // namespace covey
