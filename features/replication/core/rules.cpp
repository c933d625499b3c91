#include "features/replication/core/rules.h"

#include <algorithm>

#include "store/objects/versions/version_name.h"

namespace covey {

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
    if (!key.starts_with(rule.prefix()) || !matches_tags(rule, version)) continue;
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

}  // namespace covey
