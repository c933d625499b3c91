// covey link status: each link with its buckets, and how far it is with them.
#include <map>

#include "admin/user_lists.h"
#include "features/replication/admin/link_health.h"
#include "features/replication/admin/link_request.h"
#include "features/replication/admin/links_api.h"
#include "features/replication/carriers/plain_refusals.h"

namespace covey {

struct LinkedHere {
  std::vector<rows::LinkRules::Rule> rules;
  rows::LinkReport report;
};
using LinkedByBucket = std::map<std::string, LinkedHere>;

namespace {

api::LinkRule describe_rule(const rows::LinkRules::Rule& rule) {
  api::LinkRule shown;
  shown.id = rule.id(), shown.enabled = !rule.disabled(), shown.prefix = rule.prefix();
  for (const auto& tag : rule.tags()) shown.tags[tag.key()] = tag.value();
  shown.existing = rule.existing(), shown.markers = rule.markers();
  shown.removals = rule.removals(), shown.replicas = rule.replicas();
  return shown;
}

api::LinkProgress describe_bucket(const std::string& bucket, const LinkedHere& linked,
                                  const Topology& topology) {
  const rows::LinkReport& report = linked.report;
  api::LinkProgress shown;
  shown.bucket = bucket;
  shown.there = linked.rules.empty() ? "" : linked.rules.front().bucket();
  shown.waiting = report.waiting(), shown.waiting_bytes = report.waiting_bytes();
  shown.oldest_ms = report.oldest_ms();
  shown.walking = report.walking(), shown.walked = report.walked();
  shown.failed = report.failed();
  for (const rows::FailedObject& one : report.some_failed())
    shown.some_failed.push_back({one.key(), one.error(), one.tries()});
  shown.error = report.error(), shown.failing_since_ms = report.failing_since_ms();
  const auto node = NodeId::from_bytes(report.error_node());
  shown.error_node = node && !report.error().empty() ? member_name(topology, *node) : "";
  shown.sent = report.sent(), shown.sent_bytes = report.sent_bytes();
  shown.failures = report.failures();
  for (const auto& rule : linked.rules) shown.rules.push_back(describe_rule(rule));
  return shown;
}

}  // namespace

api::Link LinksApi::describe(const rows::LinkRow& link) const {
  api::Link shown;
  shown.name = link.name(), shown.address = link.address();
  shown.plain = link.plain(), shown.paused = link.paused();
  shown.outside_hours = outside_hours(link, sources_.clock.wall_now());
  shown.key = link.access_key(), shown.region = link.region();
  shown.own_ca = !link.ca().empty(), shown.virtual_hosts = link.virtual_hosts();
  shown.pace = pace_of(link);
  shown.first.assign(link.first().begin(), link.first().end());
  shown.users = link.users();
  shown.left_out = left_out_by(remembered_refusals(link).value_or(RefusedHeaders()));
  shown.all_owners = link.all_owners();
  shown.owners = named_users(link.owners(), sources_.names);
  shown.created_ms = link.created_ms();
  return shown;
}

// A node that is cut off still says what it knows, and names the nodes that it could not ask.
Task<Result<std::vector<api::LinkStatus>>> LinksApi::status(api::ByName request) {
  const std::string& only = request.name;
  LinkTable& table = sources_.links.table();
  const auto found = co_await find(only);
  if (!only.empty() && !table.find(only) && !found) co_return std::unexpected(found.error());
  std::vector<api::LinkStatus> shown;
  if (table.list().empty()) co_return shown;
  const auto buckets = co_await sources_.buckets.all(sources_.soon());
  const Links::Reports reports = co_await sources_.links.reports(sources_.soon());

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
    api::LinkStatus& one = shown.emplace_back();
    one.link = describe(*link);
    for (const auto& [bucket, linked] : by_link[link->name()]) {
      one.buckets.push_back(describe_bucket(bucket, linked, sources_.topology));
      // Of a link that remembers nothing, only the nodes that send know it.
      if (one.link.left_out.empty())
        one.link.left_out.assign(linked.report.left_out().begin(), linked.report.left_out().end());
    }
    one.buckets_known = buckets.has_value();
    one.now_ms = sources_.clock.wall_now().ms;
    for (const NodeId& node : reports.silent)
      one.silent.push_back(member_name(sources_.topology, node));
  }
  co_return shown;
}

}  // namespace covey
