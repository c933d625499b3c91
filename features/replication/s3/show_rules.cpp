// A rule's own fields decide what is shown. `shown` only chooses among equal ways to say it, since
// `covey link set` may have changed the rule after a client wrote it.
#include "features/replication/s3/destination.h"
#include "features/replication/s3/rules_document.h"
#include "proto/replication.pb.h"

namespace covey {
namespace {

void write_status(XmlWriter& xml, bool enabled) {
  xml.element("Status", enabled ? "Enabled" : "Disabled");
}

void write_switch(XmlWriter& xml, std::string_view name, bool enabled) {
  xml.open(name);
  write_status(xml, enabled);
  xml.close(name);
}

void write_rule_filter(XmlWriter& xml, const rows::LinkRules::Rule& rule,
                       rows::ShownRule::Filter form) {
  if (form == rows::ShownRule::NO_FILTER && rule.tags().empty())
    return xml.element("Prefix", rule.prefix());
  const int parts = rule.tags_size() + !rule.prefix().empty();
  const bool all = parts > 1 || form == rows::ShownRule::AND;
  xml.open("Filter");
  if (all) xml.open("And");
  if (!rule.prefix().empty() || (parts == 0 && form != rows::ShownRule::EMPTY))
    xml.element("Prefix", rule.prefix());
  for (const auto& tag : rule.tags()) {
    xml.open("Tag");
    xml.element("Key", tag.key());
    xml.element("Value", tag.value());
    xml.close("Tag");
  }
  if (all) xml.close("And");
  xml.close("Filter");
}

void write_timed(XmlWriter& xml, std::string_view name, std::string_view minutes_in,
                 const rows::ShownRule::Timed& timed) {
  xml.open(name);
  write_status(xml, timed.enabled());
  if (timed.minutes() > 0) {
    xml.open(minutes_in);
    xml.element("Minutes", uint64_t{timed.minutes()});
    xml.close(minutes_in);
  }
  xml.close(name);
}

void write_destination(XmlWriter& xml, const rows::LinkRules::Rule& rule,
                       const rows::ShownRule& shown) {
  const auto named = parse_destination(shown.arn());
  const bool still_true = named && named->bucket == rule.bucket() &&
                          (named->link.empty() || named->link == rule.link());
  xml.open("Destination");
  xml.element("Bucket", still_true ? shown.arn() : destination_arn(rule.link(), rule.bucket()));
  if (!shown.account().empty()) xml.element("Account", shown.account());
  if (!rule.storage_class().empty()) xml.element("StorageClass", rule.storage_class());
  if (shown.owner_there())
    xml.raw("<AccessControlTranslation><Owner>Destination</Owner></AccessControlTranslation>");
  if (shown.has_time()) write_timed(xml, "ReplicationTime", "Time", shown.time());
  if (shown.has_metrics()) write_timed(xml, "Metrics", "EventThreshold", shown.metrics());
  xml.close("Destination");
}

void write_link_rule(XmlWriter& xml, const rows::LinkRules::Rule& rule) {
  rows::ShownRule shown;
  if (!shown.ParseFromString(rule.shown())) shown.Clear();
  xml.open("Rule");
  if (!rule.id().empty()) xml.element("ID", rule.id());
  if (!shown.no_priority() || rule.priority() != 0)
    xml.raw_element("Priority", std::to_string(rule.priority()));
  write_rule_filter(xml, rule, shown.filter());
  write_status(xml, !rule.disabled());
  const bool replicas = !shown.no_replicas() || rule.replicas();
  if (replicas || shown.kms_objects()) {
    xml.open("SourceSelectionCriteria");
    if (shown.kms_objects()) write_switch(xml, "SseKmsEncryptedObjects", true);
    if (replicas) write_switch(xml, "ReplicaModifications", rule.replicas());
    xml.close("SourceSelectionCriteria");
  }
  if (!shown.no_existing() || rule.existing())
    write_switch(xml, "ExistingObjectReplication", rule.existing());
  write_destination(xml, rule, shown);
  if (!shown.no_markers() || !rule.markers())
    write_switch(xml, "DeleteMarkerReplication", rule.markers());
  write_switch(xml, "DeleteReplication", rule.removals());
  xml.close("Rule");
}

}  // namespace

std::string show_link_rules(const rows::LinkRules& rules) {
  XmlWriter xml("ReplicationConfiguration");
  xml.element("Role", rules.role());
  for (const auto& rule : rules.rules()) write_link_rule(xml, rule);
  return xml.take();
}

}  // namespace covey
