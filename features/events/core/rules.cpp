#include "features/events/core/rules.h"

#include "store/objects/versions/version_name.h"

namespace covey {

rows::EventRules event_rules(const BucketState& bucket) {
  rows::EventRules rules;
  auto stored = bucket.settings.find(kNotificationSetting);
  if (stored != bucket.settings.end() && !rules.ParseFromString(stored->second)) rules.Clear();
  return rules;
}

bool wants(const rows::EventRules::Rule& rule, std::string_view key, rows::ChangeRow::Name name) {
  return rows::ChangeRow::Name_IsValid(name) && (rule.names() & bit_of(name)) != 0 &&
         key.starts_with(rule.prefix()) && key.ends_with(rule.suffix());
}

std::string version_id_of(const rows::ChangeRow& change) {
  if (!change.versioned()) return {};
  if (!change.old_id().empty()) return change.old_id();
  const VersionName name{change.order() == 0 || change.null_version(), change.order(),
                         VersionId::from_bytes(change.version()).value_or(VersionId{})};
  return name.text();
}

}  // namespace covey
