#include "s3gw/ops/lifecycle.h"

#include <algorithm>
#include <initializer_list>
#include <map>
#include <set>

#include "base/core/limits.h"
#include "s3gw/auth/auth.h"
#include "s3gw/http/response.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/reply.h"
#include "s3gw/ops/text.h"
#include "s3gw/xml/shape.h"
#include "store/objects/model/storage_class.h"

namespace covey {
namespace {

constexpr size_t kRulesMax = 1000;
constexpr size_t kRuleIdMax = 255;
constexpr uint64_t kDaysMax = 2147483647;
constexpr uint64_t kKeptVersionsMax = 100;
constexpr size_t kStoredBytesMax = 256 * kKiB;
constexpr std::string_view kMinimumSizes[] = {"all_storage_classes_128K",
                                              "varies_by_storage_class"};

// The element has each of `once` at most one time, and beside them only `lists`.
Status check_children(const XmlNode& node, std::initializer_list<std::string_view> once,
                      std::initializer_list<std::string_view> lists = {}) {
  std::set<std::string_view> seen;
  for (const XmlNode& child : node.children) {
    if (std::find(lists.begin(), lists.end(), child.name) != lists.end()) continue;
    const bool known = std::find(once.begin(), once.end(), child.name) != once.end();
    if (!known)
      return malformed_xml("The element " + child.name + " is not supported in " + node.name + ".");
    if (!seen.insert(child.name).second)
      return malformed_xml(node.name + " must not contain more than one " + child.name + ".");
  }
  return {};
}

// ---- days, dates and numbers

Result<std::optional<uint64_t>> read_number(const XmlNode& parent, std::string_view name,
                                            uint64_t most) {
  if (!parent.child(name)) return std::optional<uint64_t>();
  auto number = parse_number(parent.value(name));
  if (!number || *number > most)
    return malformed_xml(std::string(name) + " must be a whole number no greater than " +
                         std::to_string(most) + ".");
  return number;
}

// `least`: 0 or 1.
Result<std::optional<uint32_t>> read_days(SettingPut& put, const XmlNode& action,
                                          std::string_view name, uint32_t least = 1) {
  if (!action.child(name)) return std::optional<uint32_t>();
  const std::string_view text = action.value(name);
  const bool negative = text.starts_with('-');
  auto number = parse_number(text.substr(negative ? 1 : 0));
  if (!number || *number > kDaysMax)
    return malformed_xml(std::string(name) + " must be a whole number of days.");
  if ((!negative || *number == 0) && *number >= least) return static_cast<uint32_t>(*number);
  std::string message = "'" + std::string(name);
  if (least == 0)
    message += "' in " + action.name + " action must be nonnegative";
  else
    message += "' for " + action.name + " action must be a positive integer";
  return put.bad_argument(std::move(message), std::string(name), std::string(text));
}

// ISO 8601, with or without a time, which has to be midnight.
Result<std::optional<WallTime>> read_date(SettingPut& put, const XmlNode& action) {
  if (!action.child("Date")) return std::optional<WallTime>();
  std::string text(action.value("Date"));
  constexpr size_t kDateSize = 10;  // 2026-12-31
  auto date = parse_date(text.size() == kDateSize ? text + "T00:00:00Z" : text);
  if (!date || text.size() < kDateSize || text[4] != '-')
    return malformed_xml("Date must be in ISO 8601 format, such as 2030-12-31.");
  const size_t zone = text.find_first_of("+-", kDateSize);
  const bool utc =
      zone == std::string::npos || text.find_first_not_of("0:", zone + 1) == std::string::npos;
  if (!utc || date->ms % ms_of(kWholeDay) != 0)
    return put.bad_argument("'Date' must be at midnight GMT", "Date", text);
  return date;
}

// ---- which objects

Status read_tag(const XmlNode& node, LifecycleFilter& filter) {
  TRY_STATUS(check_children(node, {"Key", "Value"}));
  const XmlNode *key = node.child("Key"), *value = node.child("Value");
  if (!key || !value) return malformed_xml("Each Tag must contain a Key and a Value.");
  for (const auto& [known, other] : filter.tags)
    if (known == key->text)
      return s3_error(S3Code::kInvalidRequest, "Duplicate Tag Keys are not allowed.");
  const std::map<std::string, std::string> tag{{key->text, value->text}};
  TRY_STATUS(check_tags(tag, 1));
  filter.tags.emplace_back(key->text, value->text);
  return {};
}

// The conditions in <Filter> or <And>.
Status read_conditions_of(const XmlNode& node, LifecycleFilter& filter) {
  if (const XmlNode* prefix = node.child("Prefix")) filter.prefix = prefix->text;
  for (const XmlNode& child : node.children)
    if (child.name == "Tag") {
      TRY_STATUS(read_tag(child, filter));
    }
  TRY(filter.larger_than, read_number(node, "ObjectSizeGreaterThan", kObjectBytesMax));
  TRY(filter.smaller_than, read_number(node, "ObjectSizeLessThan", kObjectBytesMax));
  if (filter.larger_than && filter.smaller_than && *filter.larger_than >= *filter.smaller_than)
    return s3_error(S3Code::kInvalidRequest,
                    "'ObjectSizeLessThan' has to be a value greater than 'ObjectSizeGreaterThan'.");
  return {};
}

Result<LifecycleFilter> read_filter(const XmlNode& rule) {
  LifecycleFilter filter;
  const XmlNode *node = rule.child("Filter"), *old_prefix = rule.child("Prefix");
  if (!node == !old_prefix)
    return malformed_xml(
        "Each Rule must contain either a Filter (which may be empty) or a Prefix.");
  if (old_prefix) {
    filter.form = LifecycleFilter::Form::kPrefix;
    filter.prefix = old_prefix->text;
  } else if (const XmlNode* all = node->child("And")) {
    filter.form = LifecycleFilter::Form::kAnd;
    TRY_STATUS(
        check_children(*all, {"Prefix", "ObjectSizeGreaterThan", "ObjectSizeLessThan"}, {"Tag"}));
    if (node->children.size() != 1 || all->children.empty())
      return malformed_xml(
          "The And element must be the only element in its Filter and must contain at least one "
          "condition.");
    TRY_STATUS(read_conditions_of(*all, filter));
  } else {
    TRY_STATUS(
        check_children(*node, {"Prefix", "Tag", "ObjectSizeGreaterThan", "ObjectSizeLessThan"}));
    if (node->children.size() > 1)
      return malformed_xml("Multiple conditions in a Filter must be enclosed in an And element.");
    TRY_STATUS(read_conditions_of(*node, filter));
  }
  if (filter.prefix && filter.prefix->size() > kObjectKeyBytesMax)
    return s3_error(S3Code::kInvalidRequest,
                    "The maximum size of a prefix is " + std::to_string(kObjectKeyBytesMax) + ".");
  return filter;
}

// ---- what is done

Status refuse_for_versions(const LifecycleFilter& filter, const std::string& action) {
  if (!filter.tags.empty())
    return s3_error(S3Code::kInvalidRequest, action + " cannot be specified with Tags.");
  if (filter.larger_than || filter.smaller_than)
    return s3_error(S3Code::kInvalidRequest, action + " cannot be specified with Object Size.");
  return {};
}

Status read_expiration(SettingPut& put, const XmlNode& node, LifecycleRule& rule) {
  TRY_STATUS(check_children(node, {"Days", "Date", "ExpiredObjectDeleteMarker"}));
  if (node.children.size() != 1)
    return malformed_xml(
        "Expiration must contain exactly one of Days, Date or ExpiredObjectDeleteMarker.");
  TRY(rule.expire_days, read_days(put, node, "Days"));
  TRY(rule.expire_date, read_date(put, node));
  if (!node.child("ExpiredObjectDeleteMarker")) return {};
  const std::string_view flag = node.value("ExpiredObjectDeleteMarker");
  if (flag != "true" && flag != "false")
    return malformed_xml("ExpiredObjectDeleteMarker must be true or false.");
  rule.expire_lone_markers = flag == "true";
  return refuse_for_versions(rule.filter, "ExpiredObjectDeleteMarker");
}

Result<uint32_t> read_kept_versions(SettingPut& put, const XmlNode& node,
                                    const LifecycleRule& rule) {
  TRY(std::optional<uint64_t> keep, read_number(node, "NewerNoncurrentVersions", kDaysMax));
  if (!keep) return 0u;
  if (*keep == 0 || *keep > kKeptVersionsMax)
    return put.bad_argument(
        "'NewerNoncurrentVersions' for " + node.name + " action must be an integer from 1 to 100",
        "NewerNoncurrentVersions", std::to_string(*keep));
  if (rule.filter.form == LifecycleFilter::Form::kPrefix)
    return s3_error(S3Code::kInvalidRequest,
                    "NewerNoncurrentVersions element can only be used in Lifecycle V2.");
  return static_cast<uint32_t>(*keep);
}

Status read_past_expiration(SettingPut& put, const XmlNode& node, LifecycleRule& rule) {
  TRY_STATUS(check_children(node, {"NoncurrentDays", "NewerNoncurrentVersions"}));
  if (node.children.empty())
    return malformed_xml(node.name + " must contain NoncurrentDays or NewerNoncurrentVersions.");
  TRY(rule.keep_past, read_kept_versions(put, node, rule));
  // As in MinIO, a rule may limit only the number of versions. It is stored with 0 days.
  TRY(const auto days, read_days(put, node, "NoncurrentDays", rule.keep_past > 0 ? 0 : 1));
  rule.expire_past_days = days.value_or(0);
  return {};
}

Status read_transition(SettingPut& put, const XmlNode& node, LifecycleRule& rule) {
  const bool past = node.name == "NoncurrentVersionTransition";
  const std::string_view days = past ? "NoncurrentDays" : "Days";
  TRY_STATUS(
      check_children(node, {days, past ? "NewerNoncurrentVersions" : "Date", "StorageClass"}));
  LifecycleTransition to;
  to.storage_class = node.value("StorageClass");
  TRY(to.days, read_days(put, node, days, 0));
  if (past) {
    TRY(to.keep, read_kept_versions(put, node, rule));
  } else {
    TRY(to.date, read_date(put, node));
  }
  if (to.days.has_value() == to.date.has_value())
    return malformed_xml(node.name + (past ? " must contain NoncurrentDays."
                                           : " must contain either Days or Date."));
  if (to.storage_class.empty()) return malformed_xml(node.name + " must contain a StorageClass.");
  if (!is_storage_class(to.storage_class) || !is_colder(to.storage_class, {}))
    return s3_error(S3Code::kInvalidStorageClass);
  std::vector<LifecycleTransition>& all = past ? rule.past_transitions : rule.transitions;
  for (const LifecycleTransition& other : all)
    if (other.storage_class == to.storage_class)
      return s3_error(S3Code::kInvalidRequest, "'StorageClass' must be different for '" +
                                                   node.name + "' actions in same 'Rule'.");
  all.push_back(std::move(to));
  return {};
}

Status read_abort(SettingPut& put, const XmlNode& node, LifecycleRule& rule) {
  TRY_STATUS(check_children(node, {"DaysAfterInitiation"}));
  TRY(rule.abort_uploads_days, read_days(put, node, "DaysAfterInitiation"));
  if (!rule.abort_uploads_days)
    return malformed_xml(node.name + " must contain DaysAfterInitiation.");
  return refuse_for_versions(rule.filter, node.name);
}

// Transitions come before the end, and all of a rule are by days or all by date.
Status check_times(const LifecycleRule& rule) {
  for (const LifecycleTransition& one : rule.transitions) {
    const bool mixed = (one.days && rule.expire_date) || (one.date && rule.expire_days) ||
                       one.days.has_value() != rule.transitions.front().days.has_value();
    if (mixed)
      return s3_error(S3Code::kInvalidRequest,
                      "Found mixed 'Date' and 'Days' based Expiration and Transition actions in "
                      "lifecycle rule '" +
                          rule.id + "'");
    if ((one.days && rule.expire_days && *one.days >= *rule.expire_days) ||
        (one.date && rule.expire_date && *one.date >= *rule.expire_date))
      return s3_error(S3Code::kInvalidArgument,
                      "The Expiration action must be later than the Transition action");
  }
  for (const LifecycleTransition& one : rule.past_transitions)
    if (rule.expire_past_days > 0u && *one.days >= *rule.expire_past_days)
      return s3_error(S3Code::kInvalidArgument,
                      "'NoncurrentDays' in the NoncurrentVersionExpiration action must be greater "
                      "than 'NoncurrentDays' in the NoncurrentVersionTransition action");
  return {};
}

Result<LifecycleRule> read_rule(SettingPut& put, const XmlNode& node) {
  TRY_STATUS(check_children(node,
                            {"ID", "Status", "Filter", "Prefix", "Expiration",
                             "NoncurrentVersionExpiration", "AbortIncompleteMultipartUpload"},
                            {"Transition", "NoncurrentVersionTransition"}));
  LifecycleRule rule;
  rule.id = node.value("ID");
  if (rule.id.size() > kRuleIdMax)
    return put.bad_argument("ID length should not exceed allowed limit of 255", "ID", rule.id);
  const std::string_view status = node.value("Status");
  if (status != "Enabled" && status != "Disabled")
    return malformed_xml("Status must be Enabled or Disabled.");
  if (has_control(rule.id)) return malformed_xml("ID must not contain control characters.");
  rule.enabled = status == "Enabled";
  TRY(rule.filter, read_filter(node));
  bool acts = false;
  for (const XmlNode& child : node.children) {
    Status (*read)(SettingPut&, const XmlNode&, LifecycleRule&) = nullptr;
    if (child.name == "Expiration") read = read_expiration;
    if (child.name == "NoncurrentVersionExpiration") read = read_past_expiration;
    if (child.name == "AbortIncompleteMultipartUpload") read = read_abort;
    if (child.name.ends_with("Transition")) read = read_transition;
    if (!read) continue;
    TRY_STATUS(read(put, child, rule));
    acts = true;
  }
  if (!acts)
    return s3_error(S3Code::kInvalidRequest, "At least one action needs to be specified in a rule");
  TRY_STATUS(check_times(rule));
  return rule;
}

Status check_together(SettingPut& put, std::vector<LifecycleRule>& rules) {
  std::set<std::string_view> ids;
  size_t of_old_form = 0;
  for (LifecycleRule& rule : rules) {
    if (rule.id.empty()) rule.id = put.new_id();
    if (!ids.insert(rule.id).second)
      return put.bad_argument("Rule ID must be unique. Found same ID for more than one rule", "ID",
                              rule.id);
    of_old_form += rule.filter.form == LifecycleFilter::Form::kPrefix ? 1 : 0;
  }
  if (of_old_form != 0 && of_old_form != rules.size())
    return s3_error(S3Code::kInvalidRequest,
                    "Base level prefix cannot be used in Lifecycle V2, prefixes are only supported "
                    "in the Filter.");
  return {};
}

// ---- the answer

void write_conditions(XmlWriter& xml, const LifecycleFilter& filter) {
  if (filter.prefix) xml.element("Prefix", *filter.prefix);
  for (const auto& [key, value] : filter.tags) {
    xml.open("Tag");
    xml.element("Key", key);
    xml.element("Value", value);
    xml.close("Tag");
  }
  if (filter.larger_than) xml.element("ObjectSizeGreaterThan", *filter.larger_than);
  if (filter.smaller_than) xml.element("ObjectSizeLessThan", *filter.smaller_than);
}

void write_filter(XmlWriter& xml, const LifecycleFilter& filter) {
  if (filter.form == LifecycleFilter::Form::kPrefix) return write_conditions(xml, filter);
  const bool several = filter.form == LifecycleFilter::Form::kAnd;
  xml.open("Filter");
  if (several) xml.open("And");
  write_conditions(xml, filter);
  if (several) xml.close("And");
  xml.close("Filter");
}

void write_days(XmlWriter& xml, std::string_view name, const std::optional<uint32_t>& days) {
  if (days) xml.element(name, uint64_t{*days});
}

void write_date(XmlWriter& xml, const std::optional<WallTime>& date) {
  if (date) xml.raw_element("Date", iso8601(*date));
}

void write_kept(XmlWriter& xml, uint32_t keep) {
  if (keep > 0) xml.element("NewerNoncurrentVersions", uint64_t{keep});
}

void write_transitions(XmlWriter& xml, const LifecycleRule& rule) {
  for (const LifecycleTransition& to : rule.transitions) {
    xml.open("Transition");
    write_days(xml, "Days", to.days);
    write_date(xml, to.date);
    xml.element("StorageClass", to.storage_class);
    xml.close("Transition");
  }
  for (const LifecycleTransition& to : rule.past_transitions) {
    xml.open("NoncurrentVersionTransition");
    write_days(xml, "NoncurrentDays", to.days);
    write_kept(xml, to.keep);
    xml.element("StorageClass", to.storage_class);
    xml.close("NoncurrentVersionTransition");
  }
}

void write_rule(XmlWriter& xml, const LifecycleRule& rule) {
  xml.open("Rule");
  xml.element("ID", rule.id);
  write_filter(xml, rule.filter);
  xml.element("Status", rule.enabled ? "Enabled" : "Disabled");
  write_transitions(xml, rule);
  if (rule.expire_days || rule.expire_date || rule.expire_lone_markers) {
    xml.open("Expiration");
    write_days(xml, "Days", rule.expire_days);
    write_date(xml, rule.expire_date);
    if (rule.expire_lone_markers) xml.flag("ExpiredObjectDeleteMarker", *rule.expire_lone_markers);
    xml.close("Expiration");
  }
  if (rule.expire_past_days) {
    xml.open("NoncurrentVersionExpiration");
    if (*rule.expire_past_days > 0) write_days(xml, "NoncurrentDays", rule.expire_past_days);
    write_kept(xml, rule.keep_past);
    xml.close("NoncurrentVersionExpiration");
  }
  if (rule.abort_uploads_days) {
    xml.open("AbortIncompleteMultipartUpload");
    write_days(xml, "DaysAfterInitiation", rule.abort_uploads_days);
    xml.close("AbortIncompleteMultipartUpload");
  }
  xml.close("Rule");
}

}  // namespace

Result<std::optional<std::string>> parse_lifecycle(SettingPut& put, const XmlNode& document) {
  if (put.bucket.consistency == Consistency::kAvailable)
    return s3_error(S3Code::kNotImplemented,
                    "Lifecycle rules require a bucket with strong consistency. This bucket uses "
                    "'available' consistency.");
  if (document.children.empty() || document.children.size() > kRulesMax)
    return malformed_xml("LifecycleConfiguration must contain 1 to 1000 Rule elements.");
  Lifecycle lifecycle;
  lifecycle.minimum_size = put.minimum_size;
  if (lifecycle.minimum_size.empty()) lifecycle.minimum_size = kMinimumSizes[0];
  if (std::find(std::begin(kMinimumSizes), std::end(kMinimumSizes), lifecycle.minimum_size) ==
      std::end(kMinimumSizes))
    return put.bad_argument("Invalid transition default minimum object size",
                            std::string(kMinimumSize), lifecycle.minimum_size);
  for (const XmlNode& node : document.children) {
    TRY(LifecycleRule rule, read_rule(put, node));
    lifecycle.rules.push_back(std::move(rule));
  }
  TRY_STATUS(check_together(put, lifecycle.rules));
  std::string kept = save_lifecycle(lifecycle);
  if (kept.size() > kStoredBytesMax) return s3_error(S3Code::kMaxMessageLengthExceeded);
  return std::optional(std::move(kept));
}

std::string show_lifecycle(std::string_view kept) {
  XmlWriter xml("LifecycleConfiguration");
  for (const LifecycleRule& rule : load_lifecycle(kept).rules) write_rule(xml, rule);
  return xml.take();
}

void add_lifecycle_headers(std::string_view kept, HttpResponse& reply) {
  reply.set(std::string(kMinimumSize), load_lifecycle(kept).minimum_size);
}

void set_expiration_header(const Call& call, const ObjectInfo& info, HttpResponse& reply) {
  const Lifecycle& lifecycle = call.bucket->lifecycle;
  if (lifecycle.rules.empty()) return;
  if (call.has("versionId") && call.bucket->has_versions()) return;  // it may be a past one
  VersionFacts facts;
  facts.since = info.modified;
  facts.size = info.size;
  for (const auto& [key, value] : info.tags) facts.tags.emplace_back(key, value);
  auto expiry = expiry_of(lifecycle, info.key, facts);
  if (!expiry) return;
  reply.set("x-amz-expiration", "expiry-date=\"" + http_date(expiry->at) + "\", rule-id=\"" +
                                    aws_uri_encode(expiry->rule->id, false) + "\"");
}

void set_abort_headers(const Call& call, WallTime begun, HttpResponse& reply) {
  auto abort = abort_of(call.bucket->lifecycle, call.key, begun);
  if (!abort) return;
  reply.set("x-amz-abort-date", http_date(abort->at));
  reply.set("x-amz-abort-rule-id", aws_uri_encode(abort->rule->id, false));
}

}  // namespace covey
