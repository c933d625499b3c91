#include "features/import/source/bucket_settings_lifecycle.h"

#include <set>

#include "features/import/source/minio_json.h"
#include "s3gw/ops/setting_put.h"

namespace covey {
namespace {

XmlNode xml_parent(std::string name, std::vector<XmlNode> children) {
  return {std::move(name), {}, {}, std::move(children)};
}

void erase_children(XmlNode& node, std::string_view name) {
  std::erase_if(node.children, [name](const XmlNode& child) { return child.name == name; });
}

Result<std::optional<std::string>> parse_carried_rules(std::vector<XmlNode> rules) {
  const BucketState bucket;
  SettingPut put{bucket};  // every rule has an id
  return parse_setting("lifecycle", put, xml_parent("LifecycleConfiguration", std::move(rules)));
}

// Other stores take a prefix beside the filter, or several conditions without <And>.
XmlNode filter_of_rule(const XmlNode& rule) {
  std::vector<XmlNode> conditions;
  if (const XmlNode* prefix = rule.child("Prefix")) conditions.push_back(*prefix);
  if (const XmlNode* filter = rule.child("Filter"))
    for (const XmlNode& child : filter->children) {
      if (child.name != "And")
        conditions.push_back(child);
      else
        conditions.insert(conditions.end(), child.children.begin(), child.children.end());
    }
  std::erase_if(conditions,
                [](const XmlNode& one) { return one.name == "Prefix" && one.text.empty(); });
  if (conditions.size() > 1) conditions = {xml_parent("And", std::move(conditions))};
  return xml_parent("Filter", std::move(conditions));
}

// Takes MinIO's extensions out of an action. Returns what will be different; empty: nothing.
std::string plain_action(XmlNode& action) {
  if (action.name == "Expiration") {
    const bool all = action.value("ExpiredObjectAllVersions") == "true";
    erase_children(action, "ExpiredObjectAllVersions");
    if (action.value("Days") == "0") erase_children(action, "Days");
    if (action.child("Days") || action.child("Date"))
      erase_children(action, "ExpiredObjectDeleteMarker");
    if (all)
      return "will expire only the current version, not all versions. Add a rule for noncurrent "
             "versions";
  }
  if (action.name == "NoncurrentVersionExpiration") {
    if (action.value("NewerNoncurrentVersions") == "0")
      erase_children(action, "NewerNoncurrentVersions");
    if (action.value("NoncurrentDays") == "0") erase_children(action, "NoncurrentDays");
    if (!action.child("NoncurrentDays") && action.child("NewerNoncurrentVersions")) {
      action.children.push_back({"NoncurrentDays", "1"});
      return "will remove excess noncurrent versions after one day instead of immediately";
    }
  }
  return {};
}

std::optional<XmlNode> carry_rule(const XmlNode& given, const std::string& id, bool minio,
                                  std::vector<std::string>& notes) {
  XmlNode rule = xml_parent(
      "Rule", {{"ID", id}, {"Status", std::string(given.value("Status"))}, filter_of_rule(given)});
  const size_t without_actions = rule.children.size();
  const std::string about = "Lifecycle rule " + foreign_name(id) + " ";
  for (XmlNode action : given.children) {
    if (rule.child(action.name) && !action.name.ends_with("Transition")) continue;
    if (action.name == "Prefix") continue;
    if (minio && action.name.ends_with("Transition")) {
      notes.push_back(about + "moves objects to tier " +
                      foreign_name(action.value("StorageClass")) +
                      ". Tiers are not imported; all objects will be stored in this cluster.");
      continue;
    }
    const std::string differs = plain_action(action);
    const std::string name = foreign_name(action.name);
    rule.children.push_back(std::move(action));
    if (!parse_carried_rules({rule})) {
      rule.children.pop_back();
      notes.push_back(about + "is imported without its " + name +
                      " element, which Covey does not accept in this form.");
    } else if (!differs.empty()) {
      notes.push_back(about + differs + ".");
    }
  }
  if (rule.children.size() == without_actions) return std::nullopt;
  return rule;
}

}  // namespace

std::optional<std::string> carry_lifecycle(const XmlNode& document, bool minio,
                                           std::vector<std::string>& notes) {
  std::vector<XmlNode> rules;
  std::set<std::string> ids;
  for (const XmlNode& given : document.children) {
    if (given.name != "Rule") continue;
    std::string id(given.value("ID"));
    if (id.empty() || ids.contains(id)) id = "imported-" + std::to_string(ids.size() + 1);
    ids.insert(id);
    if (auto rule = carry_rule(given, id, minio, notes)) rules.push_back(std::move(*rule));
  }
  if (rules.empty()) return std::nullopt;
  auto kept = parse_carried_rules(std::move(rules));
  if (kept) return std::move(*kept);
  notes.push_back("The lifecycle rules are not imported: " + foreign_name(kept.error().message));
  return std::nullopt;
}

}  // namespace covey
