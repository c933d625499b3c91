#include "features/events/s3/rules_document.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "features/events/core/rules.h"
#include "features/events/s3/event_names.h"
#include "features/events/s3/target_arn.h"
#include "s3gw/ops/text.h"
#include "s3gw/xml/shape.h"

namespace covey {
namespace {

using EventRule = rows::EventRules::Rule;

constexpr size_t kRuleIdBytesMax = 255;

struct RuleElement {
  std::string_view name, arn_name;
};
// By EventRule::Element.
constexpr RuleElement kRuleElements[] = {{"QueueConfiguration", "Queue"},
                                         {"TopicConfiguration", "Topic"},
                                         {"CloudFunctionConfiguration", "CloudFunction"}};
constexpr std::string_view kRulesShape =
    "NotificationConfiguration("
    "QueueConfiguration(Id Queue Event Filter(S3Key(FilterRule(Name Value)))) "
    "TopicConfiguration(Id Topic Event Filter(S3Key(FilterRule(Name Value)))) "
    "CloudFunctionConfiguration(Id CloudFunction Event Filter(S3Key(FilterRule(Name Value)))))";

// A second one would be dropped without a word.
Status check_single(const XmlNode& parent, std::string_view name) {
  const auto named = [name](const XmlNode& child) { return child.name == name; };
  if (std::count_if(parent.children.begin(), parent.children.end(), named) <= 1) return {};
  return s3_error(S3Code::kMalformedXML,
                  fmt::format("{} can contain at most one {} element.", parent.name, name));
}

Status read_key_filter(Call& call, const XmlNode& filter, EventRule& rule) {
  TRY_STATUS(check_single(filter, "S3Key"));
  const XmlNode* key = filter.child("S3Key");
  if (!key) return {};
  std::set<std::string> seen;
  for (const XmlNode& one : key->children) {
    const std::string name = lower(one.value("Name"));
    if (name != "prefix" && name != "suffix")
      return call.bad_argument("filter rule name must be either prefix or suffix",
                               "FilterRule.Name", std::string(one.value("Name")));
    if (!seen.insert(name).second)
      return call.bad_argument("Cannot specify more than one " + name + " rule in a filter.",
                               "FilterRule.Name", name);
    const XmlNode* value = one.child("Value");
    if (!value) return s3_error(S3Code::kMalformedXML, "A FilterRule must contain a Value.");
    if (value->text.size() > kFilterBytesMax)
      return call.bad_argument(
          "Size of filter rule value cannot exceed 1024 bytes in UTF-8 representation",
          "FilterRule.Value", value->text);
    *(name == "prefix" ? rule.mutable_prefix() : rule.mutable_suffix()) = value->text;
  }
  return {};
}

Status read_rule_events(Call& call, const XmlNode& node, EventRule& rule) {
  for (const XmlNode& child : node.children) {
    if (child.name != "Event") continue;
    std::string name(trim_space(child.text));
    if (!changes_named(name, rows::TargetRow::AWS))
      return call.bad_argument("The event is not supported for notifications", "Event", name);
    rule.add_events(std::move(name));
  }
  if (!rule.events().empty()) return {};
  return s3_error(S3Code::kMalformedXML,
                  node.name + " must contain an Event, such as s3:ObjectCreated:*.");
}

Status read_event_rule(Call& call, const XmlNode& node, EventRule& rule) {
  for (int at = 0; at < static_cast<int>(std::size(kRuleElements)); ++at)
    if (kRuleElements[at].name == node.name) rule.set_element(static_cast<EventRule::Element>(at));
  const std::string_view arn_name = kRuleElements[rule.element()].arn_name;
  for (std::string_view single : {std::string_view("Id"), std::string_view("Filter"), arn_name}) {
    TRY_STATUS(check_single(node, single));
  }
  rule.set_id(std::string(node.value("Id")));
  if (rule.id().size() > kRuleIdBytesMax)
    return call.bad_argument("ID length exceeded allowed limit of 255", "Id", rule.id());
  if (rule.id().empty()) {
    Rng& rng = call.runtime().rng;
    rule.set_id(fmt::format("{:016x}{:016x}", rng.next(), rng.next()));
  }
  rule.set_arn(std::string(node.value(arn_name)));
  const auto target = parse_target_arn(rule.arn());
  if (!target)
    return call.bad_argument(
        "The ARN is not well formed. Specify the target as arn:covey:sqs::NAME:KIND or "
        "arn:aws:sqs:REGION:ACCOUNT:NAME.",
        std::string(arn_name), rule.arn());
  rule.set_target(std::string(target->name));
  TRY_STATUS(read_rule_events(call, node, rule));
  const XmlNode* filter = node.child("Filter");
  return filter ? read_key_filter(call, *filter, rule) : Status();
}

// The name is in small letters, where AWS answers "Prefix": MinIO's clients compare it so.
void write_filter_rule(XmlWriter& xml, std::string_view name, const std::string& value) {
  if (value.empty()) return;
  xml.open("FilterRule");
  xml.element("Name", name);
  xml.element("Value", value);
  xml.close("FilterRule");
}

}  // namespace

Result<rows::EventRules> read_event_rules(Call& call, const XmlNode& document) {
  if (document.child("EventBridgeConfiguration"))
    return s3_error(
        S3Code::kNotImplemented,
        "EventBridge is not supported. Specify a target in a QueueConfiguration instead.");
  TRY_STATUS(check_shape(document, kRulesShape));
  if (document.children.size() > kEventRulesMax)
    return s3_error(
        S3Code::kInvalidArgument,
        fmt::format("A bucket can have at most {} notification rules.", kEventRulesMax));
  rows::EventRules rules;
  std::set<std::string> ids;
  for (const XmlNode& node : document.children) {
    EventRule& rule = *rules.add_rules();
    TRY_STATUS(read_event_rule(call, node, rule));
    if (!ids.insert(rule.id()).second)
      return call.bad_argument("Same ID used for multiple configurations. IDs must be unique.",
                               "Id", rule.id());
  }
  return rules;
}

std::string show_event_rules(const rows::EventRules& rules) {
  XmlWriter xml("NotificationConfiguration");
  for (const EventRule& rule : rules.rules()) {
    const bool known = EventRule::Element_IsValid(rule.element());
    const RuleElement& element = kRuleElements[known ? rule.element() : EventRule::QUEUE];
    xml.open(element.name);
    xml.element("Id", rule.id());
    xml.element(element.arn_name, rule.arn());
    for (const std::string& event : rule.events()) xml.element("Event", event);
    if (!rule.prefix().empty() || !rule.suffix().empty()) {
      xml.raw("<Filter><S3Key>");
      write_filter_rule(xml, "prefix", rule.prefix());
      write_filter_rule(xml, "suffix", rule.suffix());
      xml.raw("</S3Key></Filter>");
    }
    xml.close(element.name);
  }
  return xml.take();
}

}  // namespace covey
