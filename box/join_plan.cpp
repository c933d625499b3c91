#include "box/join_plan.h"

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

std::vector<std::string> texts_of(const Json& json, const char* name) {
  std::vector<std::string> texts;
  auto found = json.is_object() ? json.find(name) : json.end();
  if (found == json.end() || !found->is_array()) return texts;
  for (const Json& one : *found)
    if (one.is_string()) texts.push_back(one.get<std::string>());
  return texts;
}

}  // namespace

Json to_json(const Box& box) {
  Json json;
  json["node"] = box.node.hex();
  if (box.cluster) json["cluster"] = box.cluster->hex();
  json["others"] = box.others;
  json["buckets"] = box.buckets;
  return json;
}

Box box_from(const Json& json) {
  Box box;
  if (auto node = NodeId::from_hex(text_of(json, "node"))) box.node = NodeId{*node};
  if (auto cluster = ClusterId::from_hex(text_of(json, "cluster"))) box.cluster = *cluster;
  box.others = texts_of(json, "others"), box.buckets = texts_of(json, "buckets");
  return box;
}

Result<JoinWay> way_to_join(const Box& box, const ClusterId& cluster) {
  if (!box.cluster) return JoinWay::kFresh;
  if (*box.cluster == cluster) return JoinWay::kBack;
  if (!box.others.empty())
    return fail(ErrorCode::kConflict,
                "this box is a member of another cluster, with " + list(box.others) +
                    ": nothing was changed. Remove it there first (covey node remove), then stop "
                    "covey here, remove its meta_dir and data_dirs, and join again");
  if (!box.buckets.empty())
    return fail(ErrorCode::kConflict,
                "this box is a cluster of its own that holds data (buckets: " + list(box.buckets) +
                    "): nothing was changed. To keep them, run covey invite here and covey join on "
                    "the empty boxes. Or copy the buckets to the "
                    "other cluster, delete them here, and join again");
  return JoinWay::kDiscard;
}

Json to_json(const Joining& joining) {
  Json json;
  json["secret"] = joining.secret.hex();
  json["cluster"] = joining.cluster.hex();
  json["name"] = joining.name, json["zone"] = joining.zone;
  json["advertise"] = joining.advertise;
  json["seeds"] = joining.seeds;
  json["accepted"] = joining.accepted;
  return json;
}

Result<Joining> joining_from(const Json& json) {
  auto secret = ClusterSecret::parse(text_of(json, "secret"));
  auto cluster = ClusterId::from_hex(text_of(json, "cluster"));
  if (!secret || !cluster)
    return fail(ErrorCode::kInvalid, "a join needs a secret and a cluster: use covey join TOKEN");
  Joining joining;
  joining.secret = *secret, joining.cluster = *cluster;
  joining.name = text_of(json, "name"), joining.zone = text_of(json, "zone");
  joining.advertise = text_of(json, "advertise");
  joining.seeds = texts_of(json, "seeds");
  joining.accepted = flag_of(json, "accepted");
  return joining;
}

}  // namespace covey
