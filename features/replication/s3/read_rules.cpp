#include <fmt/format.h>

#include <set>

#include "features/replication/core/rules.h"
#include "features/replication/s3/destination.h"
#include "features/replication/s3/rules_document.h"
#include "proto/replication.pb.h"
#include "s3gw/ops/fields.h"
#include "s3gw/xml/shape.h"

namespace covey {
namespace {

using LinkRule = rows::LinkRules::Rule;

constexpr size_t kLinkRuleIdBytesMax = 255, kRoleBytesMax = 2048, kAccountBytesMax = 128;
constexpr size_t kRulePrefixBytesMax = 1024, kRuleTagsMax = 10;

// DeleteReplication is MinIO's.
constexpr std::string_view kReplicationShape =
    "ReplicationConfiguration(Role Rule(ID Priority Status Prefix "
    "Filter(Prefix Tag(Key Value) And(Prefix Tag(Key Value))) "
    "DeleteMarkerReplication(Status) DeleteReplication(Status) ExistingObjectReplication(Status) "
    "SourceSelectionCriteria(SseKmsEncryptedObjects(Status) ReplicaModifications(Status)) "
    "Destination(Bucket Account StorageClass AccessControlTranslation(Owner) "
    "EncryptionConfiguration(ReplicaKmsKeyID) Metrics(Status EventThreshold(Minutes)) "
    "ReplicationTime(Status Time(Minutes)))))";

// A second element of a name would be dropped without a word.
Status check_no_twins(const XmlNode& parent) {
  std::set<std::string_view> seen;
  for (const XmlNode& child : parent.children) {
    const bool many = child.name == "Rule" || (child.name == "Tag" && parent.name == "And");
    if (!many && !seen.insert(child.name).second)
      return malformed_xml(
          fmt::format("{} can contain at most one {} element.", parent.name, child.name));
    TRY_STATUS(check_no_twins(child));
  }
  return {};
}

// MinIO's clients write every element that they know, and leave those empty that they do not mean.
bool says_nothing(const XmlNode& node) {
  if (node.children.empty()) return trim_space(node.text).empty();
  return std::ranges::all_of(node.children, says_nothing);
}

const XmlNode* said(const XmlNode* parent, std::string_view name) {
  const XmlNode* child = parent ? parent->child(name) : nullptr;
  return child && !says_nothing(*child) ? child : nullptr;
}

// White space is a part of prefixes and tags.
std::string exact_text(const XmlNode& parent, std::string_view name) {
  const XmlNode* child = parent.child(name);
  return child ? child->text : std::string();
}

Result<bool> read_enabled(const XmlNode& node) {
  const std::string_view status = node.value("Status");
  if (status != "Enabled" && status != "Disabled")
    return malformed_xml(node.name + " must have a Status of Enabled or Disabled.");
  return status == "Enabled";
}

// nullopt: the element is missing.
Result<std::optional<bool>> read_switch(const XmlNode* parent, std::string_view name) {
  const XmlNode* node = said(parent, name);
  if (!node) return std::optional<bool>();
  TRY(const bool enabled, read_enabled(*node));
  return std::optional(enabled);
}

Result<int32_t> read_whole_number(const XmlNode& node) {
  const auto number = parse_number<int32_t>(trim_space(node.text));
  if (number && *number >= 0) return *number;
  return malformed_xml(node.name + " must be an integer between 0 and 2147483647.");
}

Status read_rule_tags(const XmlNode& parent, LinkRule& rule) {
  std::map<std::string, std::string> tags;
  for (const XmlNode& node : parent.children) {
    if (node.name != "Tag" || says_nothing(node)) continue;
    auto& tag = *rule.add_tags();
    tag.set_key(exact_text(node, "Key"));
    tag.set_value(exact_text(node, "Value"));
    if (!tags.emplace(tag.key(), tag.value()).second)
      return s3_error(S3Code::kInvalidRequest, "Duplicate Tag Keys are not allowed.");
  }
  return check_tags(tags, kRuleTagsMax);
}

Status read_rule_filter(const XmlNode& node, LinkRule& rule, rows::ShownRule& shown) {
  const XmlNode* filter = node.child("Filter");
  if (filter && node.child("Prefix"))
    return malformed_xml(
        "A Rule cannot contain both a Filter and a Prefix. Move the Prefix into the Filter.");
  const XmlNode* all = said(filter, "And");
  const XmlNode& holder = all ? *all : filter ? *filter : node;
  rule.set_prefix(exact_text(holder, "Prefix"));
  if (rule.prefix().size() > kRulePrefixBytesMax)
    return s3_error(S3Code::kInvalidArgument, "Prefix must be at most 1024 bytes long.");
  TRY_STATUS(read_rule_tags(holder, rule));
  if (!filter) {
    shown.set_filter(rows::ShownRule::NO_FILTER);
    return {};
  }
  const int parts =
      !exact_text(*filter, "Prefix").empty() + (said(filter, "Tag") != nullptr) + (all != nullptr);
  if (parts > 1)
    return malformed_xml(
        "A Filter can contain only one of Prefix, Tag or And. Use And to combine conditions.");
  if (filter->children.empty()) shown.set_filter(rows::ShownRule::EMPTY);
  if (all && rule.tags_size() + !rule.prefix().empty() < 2) shown.set_filter(rows::ShownRule::AND);
  return {};
}

// `minutes_in`: the element that has the <Minutes>.
Status read_timed(const XmlNode& node, std::string_view minutes_in, rows::ShownRule::Timed& timed) {
  TRY(const bool enabled, read_enabled(node));
  timed.set_enabled(enabled);
  if (const XmlNode* minutes = said(node.child(minutes_in), "Minutes")) {
    TRY(const int32_t number, read_whole_number(*minutes));
    timed.set_minutes(static_cast<uint32_t>(number));
  }
  return {};
}

// What is kept only to be shown.
Status read_destination_notes(const XmlNode& node, rows::ShownRule& shown) {
  shown.set_account(std::string(node.value("Account")));
  if (shown.account().size() > kAccountBytesMax)
    return s3_error(S3Code::kInvalidArgument, "Account must be at most 128 bytes long.");
  if (const XmlNode* owner = said(&node, "AccessControlTranslation")) {
    if (owner->value("Owner") != "Destination")
      return malformed_xml("The Owner of an AccessControlTranslation must be Destination.");
    shown.set_owner_there(true);
  }
  if (const XmlNode* metrics = said(&node, "Metrics")) {
    TRY_STATUS(read_timed(*metrics, "EventThreshold", *shown.mutable_metrics()));
  }
  const XmlNode* time = said(&node, "ReplicationTime");
  return time ? read_timed(*time, "Time", *shown.mutable_time()) : Status();
}

Status read_destination(Call& call, const XmlNode* node, LinkRule& rule, rows::ShownRule& shown) {
  if (!said(node, "Bucket"))
    return malformed_xml("A Rule must contain a Destination with a Bucket.");
  const std::string arn(node->value("Bucket"));
  const auto named = parse_destination(arn);
  if (!named)
    return call.bad_argument(
        "Invalid ARN. Specify the destination as arn:covey:s3::LINK:BUCKET or arn:aws:s3:::BUCKET.",
        "Bucket", arn);
  rule.set_link(named->link);
  rule.set_bucket(named->bucket);
  if (arn != destination_arn(named->link, named->bucket)) shown.set_arn(arn);
  rule.set_storage_class(std::string(node->value("StorageClass")));
  TRY_STATUS(check_storage_class(rule.storage_class()));
  if (said(node, "EncryptionConfiguration"))
    return s3_error(
        S3Code::kNotImplemented,
        "A rule cannot specify the encryption key for replicas. Omit EncryptionConfiguration, and "
        "use that key for the destination bucket's default encryption instead.");
  return read_destination_notes(*node, shown);
}

// Which versions and changes go. REQUIRES: the filter was read.
Status read_selection(const XmlNode& node, LinkRule& rule, rows::ShownRule& shown) {
  const bool first_schema = shown.filter() == rows::ShownRule::NO_FILTER;
  TRY(const auto markers, read_switch(&node, "DeleteMarkerReplication"));
  if (!markers && !first_schema)
    return s3_error(S3Code::kInvalidRequest,
                    "DeleteMarkerReplication must be specified in a Rule that has a Filter.");
  rule.set_markers(markers.value_or(true));
  shown.set_no_markers(!markers);
  if (rule.markers() && !rule.tags().empty())
    return s3_error(S3Code::kInvalidRequest,
                    "Delete markers have no tags. Disable DeleteMarkerReplication in a Rule whose "
                    "Filter has a Tag.");
  TRY(const auto existing, read_switch(&node, "ExistingObjectReplication"));
  rule.set_existing(existing.value_or(false));
  shown.set_no_existing(!existing);

  const XmlNode* criteria = node.child("SourceSelectionCriteria");
  TRY(const auto replicas, read_switch(criteria, "ReplicaModifications"));
  rule.set_replicas(replicas.value_or(false));
  shown.set_no_replicas(!replicas);
  TRY(const auto kms_objects, read_switch(criteria, "SseKmsEncryptedObjects"));
  if (kms_objects == false)
    return s3_error(
        S3Code::kNotImplemented,
        "Objects encrypted with SSE-KMS are always replicated. Omit SseKmsEncryptedObjects, and "
        "use a prefix or tag filter to exclude such objects.");
  shown.set_kms_objects(kms_objects.has_value());
  return {};
}

Status read_link_rule(Call& call, const XmlNode& node, const rows::LinkRules& before,
                      LinkRule& rule) {
  rows::ShownRule shown;
  rule.set_id(std::string(node.value("ID")));
  if (rule.id().size() > kLinkRuleIdBytesMax)
    return call.bad_argument("ID length should not exceed allowed limit of 255", "ID", rule.id());
  if (rule.id().empty()) {
    Rng& rng = call.runtime().rng;
    rule.set_id(fmt::format("{:016x}{:016x}", rng.next(), rng.next()));
  }
  TRY(const bool enabled, read_enabled(node));
  rule.set_disabled(!enabled);
  const XmlNode* priority = said(&node, "Priority");
  shown.set_no_priority(!priority);
  if (priority) {
    TRY(const int32_t number, read_whole_number(*priority));
    rule.set_priority(number);
  }
  TRY_STATUS(read_rule_filter(node, rule, shown));
  TRY_STATUS(read_destination(call, node.child("Destination"), rule, shown));
  TRY_STATUS(read_selection(node, rule, shown));
  // AWS's SDKs drop this element between a GET and a PUT. That must not end a mirror.
  TRY(const auto removals, read_switch(&node, "DeleteReplication"));
  const LinkRule* earlier = earlier_rule(before, rule);
  rule.set_removals(removals.value_or(earlier && earlier->removals()));
  rule.set_shown(shown.SerializeAsString());
  return {};
}

}  // namespace

const LinkRule* earlier_rule(const rows::LinkRules& before, const LinkRule& rule) {
  for (const LinkRule& old : before.rules())
    if (old.id() == rule.id() && old.bucket() == rule.bucket() &&
        (rule.link().empty() || old.link() == rule.link()))
      return &old;
  return nullptr;
}

Result<rows::LinkRules> read_link_rules(Call& call, const XmlNode& document,
                                        const rows::LinkRules& before) {
  TRY_STATUS(check_shape(document, kReplicationShape));
  TRY_STATUS(check_no_twins(document));
  rows::LinkRules rules;
  rules.set_role(std::string(document.value("Role")));
  if (rules.role().size() > kRoleBytesMax)
    return s3_error(S3Code::kInvalidArgument, "Role must be at most 2048 bytes long.");
  std::set<std::string> ids;
  for (const XmlNode& node : document.children) {
    if (node.name != "Rule") continue;
    if (ids.size() == kLinkRulesMax)
      return s3_error(
          S3Code::kInvalidRequest,
          fmt::format("A bucket can have at most {} replication rules.", kLinkRulesMax));
    LinkRule& rule = *rules.add_rules();
    TRY_STATUS(read_link_rule(call, node, before, rule));
    if (!ids.insert(rule.id()).second)
      return call.bad_argument("Rule Id must be unique", "ID", rule.id());
  }
  if (ids.empty())
    return malformed_xml(
        "The configuration must contain at least one Rule. Use DeleteBucketReplication to remove "
        "all rules.");
  return rules;
}

}  // namespace covey
