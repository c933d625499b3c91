#include "store/link/rules.h"

#include <algorithm>

#include "store/objects/versions/version_name.h"

namespace covey {
namespace {

bool has_tags(const rows::HeadRow& version, const rows::LinkRules::Rule& rule) {
  return std::all_of(rule.tags().begin(), rule.tags().end(), [&version](const auto& wanted) {
    const auto tag = version.tags().find(wanted.key());
    return tag != version.tags().end() && tag->second == wanted.value();
  });
}

}  // namespace

rows::LinkRules link_rules(const BucketState& bucket) {
  rows::LinkRules rules;
  auto stored = bucket.settings.find(kReplicationSetting);
  if (stored != bucket.settings.end() && !rules.ParseFromString(stored->second)) rules.Clear();
  return rules;
}

Destination::Destination(const rows::LinkRules& all, std::string_view link) {
  for (const rows::LinkRules::Rule& rule : all.rules())
    if (!rule.disabled() && rule.link() == link) rules_.push_back(rule);
  std::stable_sort(rules_.begin(), rules_.end(),
                   [](const auto& a, const auto& b) { return a.priority() > b.priority(); });
}

const rows::LinkRules::Rule* Destination::of_version(std::string_view key,
                                                     const rows::HeadRow& version) const {
  for (const rows::LinkRules::Rule& rule : rules_) {
    if (!key.starts_with(rule.prefix()) || !has_tags(version, rule)) continue;
    const bool marker_goes = version.by_lifecycle() ? rule.removals() : rule.markers();
    const bool goes =
        (!version.deletion() || marker_goes) && (!is_replica(version) || rule.replicas());
    return goes ? &rule : nullptr;
  }
  return nullptr;
}

// The tags of a removed version are not known. Its removal does no harm where it never arrived.
const rows::LinkRules::Rule* Destination::of_removal(std::string_view key) const {
  for (const rows::LinkRules::Rule& rule : rules_) {
    if (!key.starts_with(rule.prefix())) continue;
    if (rule.removals()) return &rule;
    if (rule.tags().empty()) break;
  }
  return nullptr;
}

bool Destination::covers(std::string_view key) const {
  return std::any_of(rules_.begin(), rules_.end(),
                     [key](const auto& rule) { return key.starts_with(rule.prefix()); });
}

bool is_in_time(const rows::LinkRules::Rule& rule, const rows::HeadRow& version) {
  if (rule.existing()) return true;
  // The date of an imported version is by another store's clock.
  return version.imported().empty() &&
         std::max(version.modified_ms(), version.arrived_ms()) >= rule.since_ms();
}

}  // namespace covey
