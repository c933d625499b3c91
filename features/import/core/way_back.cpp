#include "features/import/core/way_back.h"

#include <fmt/core.h>

#include "base/core/human.h"

namespace covey {

// The pace of the import does not hold for it: a way back that is behind is none.
rows::LinkRow WayBack::link() const {
  rows::LinkRow row = term_.import->old();
  row.set_name(kImportName), row.set_plain(true), row.set_created_ms(term_.import->created_ms());
  row.clear_owners(), row.add_owners(term_.import->owner());
  row.clear_bytes_per_second(), row.clear_from_minute(), row.clear_until_minute();
  row.clear_paused(), row.clear_users();
  return row;
}

Task<Status> WayBack::renew_link() {
  const LinkRef stored = links_.table().find(kImportName);
  if (term_.import->no_way_back() || !stored ||
      stored->SerializeAsString() == link().SerializeAsString())
    co_return Status();
  co_return co_await links_.table().put(link(), term_.soon());
}

Task<Status> WayBack::prepare() {
  if (term_.import->no_way_back()) co_return Status();
  CO_TRY_STATUS(co_await links_.table().put(link(), term_.soon()));
  auto each = [this](std::string name) { return prepare_bucket(std::move(name)); };
  co_return co_await claims_.for_each(each);
}

Task<Status> WayBack::prepare_bucket(std::string name) {
  const std::optional<OpenBucket> bucket = claims_.find(name);
  if (!bucket || (*bucket)->settings.contains(held_back(kReplicationSetting))) co_return Status();
  rows::LinkRules rules;
  rows::LinkRules::Rule& rule = *rules.add_rules();
  rule.set_id(kImportName), rule.set_link(kImportName), rule.set_bucket(name);
  rule.set_markers(true), rule.set_removals(true), rule.set_replicas(true);
  CO_TRY(std::string stored,
         co_await links_.prepare(bucket->state(), std::move(rules), "", term_.soon()));
  BucketClaims::Change hold = [&stored](BucketClaims::SettingsMap& settings) {
    settings[held_back(kReplicationSetting)] = stored;
  };
  co_return co_await claims_.change(std::move(name), std::move(hold));
}

Task<Status> WayBack::follow(std::string bucket) {
  const std::optional<OpenBucket> known = claims_.find(bucket);
  if (!known || term_.import->no_way_back()) co_return Status();
  co_return co_await events_.follow(known->state(), term_.soon());
}

Task<std::string> WayBack::why_behind() {
  const Links::Reports reports = co_await links_.reports(term_.soon());
  if (!reports.silent.empty()) co_return "a node did not report its pending changes";
  uint64_t waiting = 0, failed = 0;
  std::string error;
  std::set<std::string> unheard;
  for (const auto& [name, bucket] : claims_.all()) {
    if (Destination(link_rules(*bucket), kImportName).empty())
      co_return fmt::format("the replication rule of bucket {} has been removed", name);
    unheard.insert(name);
  }
  for (const rows::LinkReport& report : reports.all) {
    if (report.link() != kImportName) continue;
    unheard.erase(report.bucket());
    waiting += report.waiting() + report.walking(), failed += report.failed();
    if (!report.error().empty()) error = ": " + report.error();
  }
  if (waiting + failed + unheard.size() == 0) co_return "";
  co_return fmt::format("{} pending, {} failed{}", human_count(waiting + unheard.size(), "change"),
                        human_count(failed, "object"), error);
}

Task<Status> WayBack::retry() { return links_.retry(kImportName, term_.soon()); }

Task<Status> WayBack::end() {
  if (term_.import->no_way_back()) co_return Status();
  auto each = [this](std::string name) { return end_bucket(std::move(name)); };
  CO_TRY_STATUS(co_await claims_.for_each(each));
  co_return co_await links_.table().remove(kImportName, term_.soon());
}

Task<Status> WayBack::end_bucket(std::string name) {
  BucketClaims::Change without = [](BucketClaims::SettingsMap& settings) {
    auto stored = settings.extract(kReplicationSetting);
    rows::LinkRules rules;
    if (!stored || !rules.ParseFromString(stored.mapped())) return;
    for (int i = rules.rules_size(); i-- > 0;)
      if (rules.rules(i).link() == kImportName) rules.mutable_rules()->DeleteSubrange(i, 1);
    if (!rules.rules().empty()) settings[kReplicationSetting] = rules.SerializeAsString();
  };
  CO_TRY_STATUS(co_await claims_.change(name, std::move(without)));
  co_return co_await follow(std::move(name));
}

}  // namespace covey
