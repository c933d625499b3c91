// The section bucket.
#include <fmt/format.h>

#include "features/apply/sections/bucket_settings.h"
#include "features/events/core/events.h"
#include "features/events/core/rules.h"
#include "features/events/s3/event_names.h"
#include "features/events/s3/rules_document.h"
#include "features/replication/core/link_table.h"
#include "features/replication/core/rules.h"
#include "proto/protocol.h"
#include "s3gw/ops/names.h"
#include "s3gw/ops/new_bucket.h"
#include "s3gw/ops/settings.h"
#include "store/objects/objects.h"

namespace covey {
namespace {

constexpr const char* kPublicRead =
    R"({{"Version":"2012-10-17","Statement":[{{"Effect":"Allow","Principal":"*",)"
    R"("Action":"s3:GetObject","Resource":"arn:aws:s3:::{}/*"}}]}})";

Doc fields_of_events(const rows::EventRules& rules) {
  Doc all = Doc::array();
  for (const rows::EventRules::Rule& rule : rules.rules()) {
    Doc& one = all.emplace_back(Doc{{"id", rule.id()}, {"target", rule.target()}});
    one["events"] = std::vector(rule.events().begin(), rule.events().end());
    if (!rule.prefix().empty()) one["prefix"] = rule.prefix();
    if (!rule.suffix().empty()) one["suffix"] = rule.suffix();
  }
  return all;
}

Result<rows::EventRules> event_rules_from(
    const Doc& given, const std::function<rows::TargetRow(const std::string&)>& target_named) {
  rows::EventRules rules;
  std::set<std::string> ids;
  for (const Doc& one : given) {
    rows::EventRules::Rule& rule = *rules.add_rules();
    const rows::TargetRow target = target_named(one.at("target"));
    rule.set_id(one.value("id", ""));
    if (rule.id().empty()) rule.set_id(fmt::format("rule-{}", rules.rules_size()));
    if (!ids.insert(rule.id()).second)
      return wrong_field("events", "duplicate rule ID " + rule.id());
    rule.set_target(target.name()), rule.set_arn(target_arn(target));
    rule.set_prefix(one.value("prefix", "")), rule.set_suffix(one.value("suffix", ""));
    if (one.at("events").empty() ||
        std::max(rule.prefix().size(), rule.suffix().size()) > kFilterBytesMax)
      return wrong_field(
          "events",
          "each rule requires at least one event, and its filters must not exceed 1024 bytes");
    for (const std::string name : one.at("events")) {
      const auto changes = changes_named(name, target.format());
      if (!changes)
        return wrong_field(
            "events", "unknown event " + name + "; expected a name such as s3:ObjectCreated:*");
      rule.add_events(name), rule.set_names(rule.names() | *changes);
    }
  }
  if (given.size() > kEventRulesMax || rules.ByteSizeLong() > kEventRulesBytesMax)
    return wrong_field("events",
                       "a bucket can have at most 100 event rules, totaling at most 32 KiB");
  return rules;
}

LiveEntries read_buckets(Inventory& inventory) {
  LiveEntries all;
  for (const auto& [name, bucket] : inventory.buckets) {
    Doc fields = fields_of_settings(*bucket, inventory.users), allow = Doc::object();
    fields["owner"] = inventory.users.label_of(bucket->owner);
    fields["consistency"] = consistency_name(bucket->consistency);
    fields["region"] = bucket->region == inventory.core.config.region ? "" : bucket->region;
    fields["events"] = fields_of_events(event_rules(*bucket));
    for (const auto& [user, grant] : bucket->grants) {
      Doc& rights = allow[inventory.users.label_of(user)];
      if (grant.owner) rights.push_back("owner");
      if (grant.read) rights.push_back("read");
      if (grant.write) rights.push_back("write");
    }
    fields["allow"] = std::move(allow);
    if (fields["encryption"].contains("key"))
      inventory.left_out.push_back(fmt::format("encryption key {} of bucket {}; see `covey kms`",
                                               fields["encryption"].value("key", ""), name));
    all[name] = {std::move(fields), bucket->created.ms};
  }
  return all;
}

// As a bucket is without the file.
BucketState fresh_bucket(const Inventory& inventory) {
  BucketState bucket;
  if (inventory.core.config.new_buckets == "closed") close_settings(bucket.settings);
  if (inventory.core.topology.layout()->compresses) bucket.settings[kCompressionSetting] = "on";
  parse_settings(bucket);
  return bucket;
}

void adjust_bucket_defaults(const Inventory& inventory, Doc& defaults) {
  defaults.update(fields_of_settings(fresh_bucket(inventory), inventory.users));
}

// With its new owner, and its old settings.
BucketState bucket_to_change(const Inventory& inventory, const EntryChange& change) {
  BucketState bucket = change.is_new ? fresh_bucket(inventory) : *inventory.buckets.at(change.name);
  const std::string owner = inventory.users.id_of(change["owner"]);
  if (bucket.settings.contains("acl")) {
    for (AclGrant& grant : bucket.acl)
      if (grant.grantee == bucket.owner) grant.grantee = owner;
    bucket.settings["acl"] = save_acl(bucket.acl);
  }
  bucket.name = change.name, bucket.owner = owner;
  bucket.consistency = *consistency_named(change.text("consistency"));
  return bucket;
}

Status check_versions(const Inventory& inventory, EntryChange& change) {
  if (change.before.at("object_lock") == true && !change.flag("object_lock"))
    return wrong_field("object_lock", "object lock cannot be disabled once it is enabled");
  if (!change["retention"].empty() && !change.given.value("object_lock", true))
    return wrong_field("object_lock", "retention requires object lock");
  if (!change["retention"].empty()) change.after["object_lock"] = true;
  if (change.flag("object_lock") && change["versioning"] == "off" &&
      !change.given.contains("versioning"))
    change.after["versioning"] = "on";
  if (change.flag("object_lock") && change["versioning"] != "on")
    return wrong_field("versioning", "object lock requires versioning");
  if (!change.differs("versioning") || change["versioning"] == "on") return {};
  if (change["versioning"] == "off")
    return wrong_field("versioning",
                       R"(versioning cannot be turned off once it is enabled; use "suspended")");
  if (change.is_new) return {};
  const rows::LinkRules rules = link_rules(*inventory.buckets.at(change.name));
  for (const rows::LinkRules::Rule& rule : rules.rules())
    if (const LinkRef link = inventory.sources.links.find(rule.link()); link && !link->plain())
      return wrong_field(
          "versioning", "replication link " + link->name() + " requires versioning on this bucket");
  return {};
}

Status check_access(const Inventory& inventory, const Doc& cluster, const EntryChange& change,
                    const BucketState& bucket) {
  if (change.differs("acl") && !change["acl"].empty() &&
      (bucket.ownership == Ownership::kBucketOwnerEnforced ||
       (bucket.public_access.block_acls && is_public(bucket.acl))))
    return wrong_field(
        "acl", "this ACL is not allowed by the bucket's ownership or public_access_block setting");
  if (!change.differs("policy") || change["policy"] == "") return {};
  const auto policy = Policy::read(change.text("policy"));
  if (!policy) return wrong_field("policy", R"(policy must be "public-read" or a JSON document)");
  std::vector<AccessKey> known;
  for (const auto& [label, user] : cluster.at("user").items())
    known.push_back({.user_id = inventory.users.id_of(label),
                     .display_name = user.at("name") == "" ? label : user.value("name", "")});
  for (const Doc& key : cluster.at("key"))
    known.push_back(
        {.user_id = inventory.users.id_of(key.at("user")), .display_name = key.at("name")});
  Status good = check_bucket_policy(*policy, change.name);
  if (good) good = check_principals(known, &inventory.core.accounts.iam(), *policy);
  if (!good) return wrong_field("policy", good.error().message);
  if (bucket.public_access.block_policy && policy->is_public())
    return wrong_field(
        "policy", "the bucket blocks public policies; add public_access_block = [] to allow them");
  return {};
}

Status check_events(const Doc& cluster, EntryChange& change) {
  auto named = [](const std::string& name) {
    rows::TargetRow target;
    return target.set_name(name), target;
  };
  if (!change.differs("events")) return {};
  TRY(const rows::EventRules rules, event_rules_from(change["events"], named));
  change.after["events"] = fields_of_events(rules);
  if (!change.differs("events")) return {};
  for (const rows::EventRules::Rule& rule : rules.rules()) {
    const Doc& target = cluster.at("target").at(rule.target());
    if (target.at("all_owners") == false && !has_item(target.at("owners"), change["owner"]))
      return wrong_field(
          "events", fmt::format("the bucket owner {} must be listed in the owners of target {}",
                                change.text("owner"), rule.target()));
  }
  return {};
}

// The owner of a new bucket for which the file names none.
std::string usual_owner(const Doc& users) {
  if (users.size() == 1) return users.begin().key();
  return users.contains("admin") ? "admin" : "";
}

Status check_bucket(const Inventory& inventory, const Doc& cluster, EntryChange& change) {
  if (change.is_new && !valid_bucket_name(change.name))
    return wrong_field("",
                       "the name must consist of 3 to 63 characters from a-z, 0-9, '.' and '-', "
                       "and must begin and end with a letter or digit");
  auto owner_of = [&cluster](const Doc& bucket) {
    return bucket.at("owner") == "" ? usual_owner(cluster.at("user")) : bucket.value("owner", "");
  };
  change.after["owner"] = owner_of(change.after);
  if (change["owner"] == "") return wrong_field("owner", "owner must be set to a user");
  Doc allow = Doc::object();
  for (const auto& [user, rights] : change["allow"].items())
    if (!rights.empty() && user != change.text("owner")) allow[user] = rights;
  if (change.differs("allow") || change.differs("owner")) change.after["allow"] = std::move(allow);
  if (lower(change.text("policy")) == "public-read")
    change.after["policy"] = fmt::format(kPublicRead, change.name);
  TRY_STATUS(check_versions(inventory, change));
  for (const char* field : {"versioning", "stale_reads", "events"})
    if (change["consistency"] == "available" && change.differs(field))
      return wrong_field(field, fmt::format("{} requires a bucket with strong consistency", field));
  if (change.differs("compression")) {
    const Status known = check_level(inventory.core.topology, kCompressionLevel, "compression");
    if (!known) return wrong_field("compression", known.error().message);
  }
  if (change.number("keep_removed") > kKeepRemovedMsMax)
    return wrong_field("keep_removed", "keep_removed must not exceed 100 years");
  if (change.differs("logging") && !change["logging"].empty() &&
      owner_of(cluster.at("bucket").at(change["logging"].value("bucket", ""))) !=
          change.text("owner"))
    return wrong_field("logging", "the log bucket must have the same owner as this bucket");
  BucketState bucket = bucket_to_change(inventory, change);
  TRY_STATUS(change_settings_by(change, inventory.users, bucket));
  change.after.update(fields_of_settings(bucket, inventory.users));
  TRY_STATUS(check_access(inventory, cluster, change, bucket));
  return check_events(cluster, change);
}

Task<Status> write_grants(const Inventory& inventory, const EntryChange& change) {
  const Doc &before = change.before.at("allow"), none = Doc::array();
  Doc both = before;
  both.update(change["allow"]);
  for (const auto& [user, unused] : both.items()) {
    const Doc rights = change["allow"].value(user, none);
    if (rights == before.value(user, none)) continue;
    const Grant grant{has_item(rights, "read"), has_item(rights, "write"),
                      has_item(rights, "owner")};
    CO_TRY_STATUS(co_await inventory.core.buckets.grant(change.name, inventory.users.id_of(user),
                                                        grant, inventory.core.soon()));
  }
  co_return Status();
}

Task<Status> write_bucket(const Inventory& inventory, const EntryChange& change) {
  const AdminCore& core = inventory.core;
  BucketState bucket = bucket_to_change(inventory, change);
  CO_TRY(SettingChanges changes, change_settings_by(change, inventory.users, bucket));
  if (change.differs("events")) {
    auto named = [&inventory](const std::string& name) {
      const TargetRef target = inventory.sources.events.targets().find(name);
      return target ? *target : rows::TargetRow();
    };
    CO_TRY(const rows::EventRules rules, event_rules_from(change["events"], named));
    changes[kNotificationSetting] = std::nullopt;
    if (rules.rules_size() > 0)
      changes[kNotificationSetting] = bucket.settings[kNotificationSetting] =
          rules.SerializeAsString();
  }
  const Buckets::SettingsChange edit = [changes](std::map<std::string, std::string>& settings) {
    for (const auto& [name, kept] : changes)
      kept ? void(settings[name] = *kept) : void(settings.erase(name));
    return Status();
  };
  if (change.is_new) {
    NewBucket wanted{bucket.name,        bucket.owner,    change.text("region"),
                     bucket.consistency, bucket.settings, {change.created_ms}};
    if (wanted.region.empty()) wanted.region = core.config.region;
    CO_TRY_STATUS(co_await core.buckets.create(std::move(wanted), core.soon()));
  } else if (change.differs("owner")) {
    CO_TRY_STATUS(co_await core.buckets.give(change.name, bucket.owner, core.soon()));
  }
  if (!change.is_new && !changes.empty()) {
    CO_TRY_STATUS(co_await core.buckets.change_settings(change.name, edit, core.soon()));
  }
  if (change.differs("events")) {
    CO_TRY(BucketRef now, co_await core.buckets.find(change.name, core.soon(), Freshness::kNow));
    CO_TRY_STATUS(co_await inventory.sources.events.follow(std::move(now), core.soon()));
  }
  co_return co_await write_grants(inventory, change);
}

Task<Status> remove_bucket(const Inventory& inventory, std::string name) {
  return inventory.core.buckets.remove(std::move(name), inventory.core.soon());
}

Task<Result<std::string>> why_bucket_kept(const Inventory& inventory, std::string name) {
  ListVersionsRequest first{.bucket = inventory.buckets.at(name), .limit = 1};
  CO_TRY(const ListVersionsResult listed,
         co_await inventory.sources.store.list_versions(std::move(first), inventory.core.soon()));
  co_return std::string(listed.versions.empty() ? "" : "the bucket is not empty");
}

}  // namespace

const Section kBucketSection{read_buckets,  check_bucket,    write_bucket,
                             remove_bucket, why_bucket_kept, adjust_bucket_defaults};

}  // namespace covey
