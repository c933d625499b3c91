// covey link status: each link with its buckets, and how far it is with them.
#include <map>

#include "admin/member_name.h"
#include "admin/user_lists.h"
#include "features/replication/admin/link_health.h"
#include "features/replication/admin/link_wish.h"
#include "features/replication/admin/links_api.h"
#include "features/replication/carriers/plain_refusals.h"

namespace covey {

struct LinkedHere {
  std::vector<rows::LinkRules::Rule> rules;
  rows::LinkReport report;
};
using LinkedByBucket = std::map<std::string, LinkedHere>;

namespace {

Json link_rule_json(const rows::LinkRules::Rule& rule) {
  Json json;
  json["id"] = rule.id(), json["enabled"] = !rule.disabled(), json["prefix"] = rule.prefix();
  json["tags"] = Json::object();
  for (const auto& tag : rule.tags()) json["tags"][tag.key()] = tag.value();
  json["existing"] = rule.existing(), json["markers"] = rule.markers();
  json["removals"] = rule.removals(), json["replicas"] = rule.replicas();
  return json;
}

Json linked_json(const std::string& bucket, const LinkedHere& linked, const Topology& topology) {
  const rows::LinkReport& report = linked.report;
  Json json;
  json["bucket"] = bucket;
  json["there"] = linked.rules.empty() ? "" : linked.rules.front().bucket();
  json["waiting"] = report.waiting(), json["waiting_bytes"] = report.waiting_bytes();
  json["oldest_ms"] = report.oldest_ms();
  json["walking"] = report.walking(), json["walked"] = report.walked();
  json["failed"] = report.failed(), json["some_failed"] = Json::array();
  for (const rows::FailedObject& one : report.some_failed())
    json["some_failed"].push_back(
        {{"key", one.key()}, {"error", one.error()}, {"tries", one.tries()}});
  json["error"] = report.error(), json["failing_since_ms"] = report.failing_since_ms();
  const auto node = NodeId::from_bytes(report.error_node());
  json["error_node"] = node && !report.error().empty() ? member_name(topology, *node) : "";
  json["sent"] = report.sent(), json["sent_bytes"] = report.sent_bytes();
  json["failures"] = report.failures();
  json["rules"] = Json::array();
  for (const auto& rule : linked.rules) json["rules"].push_back(link_rule_json(rule));
  return json;
}

}  // namespace

Json LinksApi::link_json(const rows::LinkRow& link) const {
  Json json;
  json["name"] = link.name(), json["address"] = link.address();
  json["plain"] = link.plain(), json["paused"] = link.paused();
  json["outside_hours"] = outside_hours(link, sources_.clock.wall_now());
  json["key"] = link.access_key(), json["region"] = link.region();
  json["own_ca"] = !link.ca().empty(), json["virtual_hosts"] = link.virtual_hosts();
  json["bytes_per_second"] = link.bytes_per_second();
  json["from_minute"] = link.from_minute(), json["until_minute"] = link.until_minute();
  json["first"] = std::vector<std::string>(link.first().begin(), link.first().end());
  json["users"] = link.users();
  json["left_out"] = left_out_by(remembered_refusals(link).value_or(RefusedHeaders()));
  json["all_owners"] = link.all_owners();
  json["owners"] = users_json(link.owners(), sources_.names);
  json["created_ms"] = link.created_ms();
  return json;
}

// A node that is cut off still says what it knows, and names the nodes that it could not ask.
Task<Result<Json>> LinksApi::status(std::string only) {
  LinkTable& table = sources_.links.table();
  const auto found = co_await find(only);
  if (!only.empty() && !table.find(only) && !found) co_return tl::unexpected(found.error());
  Json shown = Json::array();
  if (table.list().empty()) co_return shown;
  const auto buckets = co_await sources_.buckets.all(soon());
  const Links::Reports reports = co_await sources_.links.reports(soon());

  std::map<std::string, LinkedByBucket> by_link;
  for (size_t i = 0; buckets && i < buckets->size(); ++i) {
    const BucketState& bucket = *(*buckets)[i];
    if (!bucket.replicates) continue;
    const rows::LinkRules all = link_rules(bucket);
    for (const auto& rule : all.rules()) by_link[rule.link()][bucket.name].rules.push_back(rule);
  }
  for (const rows::LinkReport& report : reports.all) {
    LinkedByBucket& linked = by_link[report.link()];
    if (!buckets || linked.contains(report.bucket())) linked[report.bucket()].report = report;
  }
  for (const LinkRef& link : table.list()) {
    if (!only.empty() && link->name() != only) continue;
    Json json = link_json(*link);
    json["buckets"] = Json::array();
    for (const auto& [bucket, linked] : by_link[link->name()]) {
      json["buckets"].push_back(linked_json(bucket, linked, sources_.topology));
      // Of a link that remembers nothing, only the nodes that send know it.
      if (json["left_out"].empty())
        for (const std::string& what : linked.report.left_out()) json["left_out"].push_back(what);
    }
    json["buckets_known"] = static_cast<bool>(buckets);
    json["now_ms"] = sources_.clock.wall_now().ms;
    json["silent"] = Json::array();
    for (const NodeId& node : reports.silent)
      json["silent"].push_back(member_name(sources_.topology, node));
    shown.push_back(std::move(json));
  }
  co_return shown;
}

}  // namespace covey
