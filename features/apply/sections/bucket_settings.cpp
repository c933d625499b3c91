#include "features/apply/sections/bucket_settings.h"

#include <fmt/format.h>

#include "features/apply/sections/bucket_xml.h"
#include "s3gw/ops/settings.h"
#include "store/objects/model/lifecycle.h"

namespace covey {
namespace {

struct XmlSetting {
  const char *field, *setting, *root;
};
// An ACL is set before the ownership is checked, and versioning before the lock.
constexpr XmlSetting kXmlSettings[] = {
    {"retention", "object-lock", "ObjectLockConfiguration"},
    {"ownership", "ownershipControls", "OwnershipControls"},
    {"requester_pays", "requestPayment", "RequestPaymentConfiguration"},
    {"tags", "tagging", "Tagging"},
    {"encryption", "encryption", "ServerSideEncryptionConfiguration"},
    {"logging", "logging", "BucketLoggingStatus"},
    {"website", "website", "WebsiteConfiguration"},
    {"cors", "cors", "CORSConfiguration"},
    {"lifecycle", "lifecycle", "LifecycleConfiguration"}};
constexpr std::pair<const char*, unsigned> kAclWords[] = {{"read", kAclRead},
                                                          {"read_acp", kAclReadAcp},
                                                          {"write", kAclWrite},
                                                          {"write_acp", kAclWriteAcp}};
constexpr const char* kVersioningWords[] = {"off", "on", "suspended"};

const FileField& bucket_field(std::string_view name) {
  return *entry_fields(file_section("bucket")).find(name);
}

std::string kept_setting(const BucketState& bucket, const std::string& name) {
  const auto at = bucket.settings.find(name);
  return at == bucket.settings.end() ? "" : at->second;
}

Doc xml_setting_value(const BucketState& bucket, const XmlSetting& one) {
  const FileField& field = bucket_field(one.field);
  const std::string kept = kept_setting(bucket, one.setting);
  if (kept.empty()) return field.default_value();
  const auto show = find_bucket_setting(one.setting)->show;
  XmlNode root = parse_xml(show ? show(kept) : kept).value_or({});
  if (field.name == "lifecycle") std::ranges::for_each(root.children, gather_conditions);
  const Doc value = value_in_xml(field, root);
  return value.is_null() ? field.default_value() : value;
}

Result<std::optional<std::string>> xml_setting_kept(const EntryChange& change,
                                                    const XmlSetting& one,
                                                    const BucketState& bucket) {
  const FileField& field = bucket_field(one.field);
  XmlNode root{one.root};
  if (change[one.field] != field.default_value()) add_as_xml(field, change[one.field], root);
  if (field.name == "retention" && change.flag("object_lock"))
    root.children.push_back({"ObjectLockEnabled", "Enabled"});
  if (root.children.empty()) return std::optional<std::string>();
  if (field.name == "lifecycle") std::ranges::for_each(root.children, spread_conditions);
  int rules = 0;
  SettingPut put{bucket, [&rules] { return fmt::format("rule-{}", ++rules); },
                 bucket.lifecycle.minimum_size};
  auto kept = parse_setting(one.setting, put, root);
  if (kept) return kept;
  const bool says_nothing = kept.error().detail == "MalformedXML";
  return wrong_field(
      one.field,
      fmt::format(
          "{}: {}", one.field,
          says_nothing
              ? "a required field is missing, or S3 does not allow this combination of fields"
              : kept.error().message));
}

std::string acl_kept(const Doc& grants, const std::string& owner, const UserLabels& users) {
  Acl acl{{owner, kAclFull}};
  for (const auto& [grantee, words] : grants.items()) {
    AclGrant all{users.id_of(grantee)};
    for (const auto& [word, right] : kAclWords) all.rights |= has_item(words, word) ? right : 0;
    // S3 shows a grant of one right, or of all.
    for (const auto& [word, right] : kAclWords)
      if (all.rights != kAclFull && (all.rights & right) != 0) acl.push_back({all.grantee, right});
    if (all.rights == kAclFull) acl.push_back(all);
  }
  return acl.size() == 1 ? "" : save_acl(acl);
}

}  // namespace

Doc fields_of_settings(const BucketState& bucket, const UserLabels& users) {
  std::map<std::string, std::set<std::string>> acl;
  for (const AclGrant& grant : bucket.acl)
    for (const auto& [word, right] : kAclWords)
      if (grant.grantee != bucket.owner && (grant.rights & right) != 0)
        acl[users.label_of(grant.grantee)].insert(word);
  std::set<std::string> blocked;
  const std::string block = to_string(bucket.public_access);
  for (std::string_view rest = block; !rest.empty();) blocked.emplace(take_item(rest, ','));
  Doc fields{{"versioning", kVersioningWords[static_cast<size_t>(bucket.versioning)]},
             {"object_lock", bucket.lock.enabled},
             {"class", bucket.storage_class.empty() ? "STANDARD" : bucket.storage_class},
             {"quota", limit_value(bucket.quota.bytes)},
             {"quota_objects", limit_value(bucket.quota.objects)},
             {"stale_reads", bucket.stale_reads},
             {"compression", bucket.compresses},
             {"keep_removed", number_value(static_cast<uint64_t>(ms_of(bucket.keep_removed)))},
             {"policy", compact_document(kept_setting(bucket, "policy"))},
             {"acl", acl},
             {"public_access_block", blocked}};
  for (const XmlSetting& one : kXmlSettings) fields[one.field] = xml_setting_value(bucket, one);
  return fields;
}

Result<SettingChanges> change_settings_by(const EntryChange& change, const UserLabels& users,
                                          BucketState& bucket) {
  SettingChanges changes;
  auto keep = [&](const std::string& setting, const std::string& kept) {
    changes[setting] = kept.empty() ? std::nullopt : std::optional(kept);
    bucket.settings[setting] = kept;
    if (kept.empty()) bucket.settings.erase(setting);
  };
  auto keep_field = [&](const char* field, const std::string& setting, const std::string& kept) {
    if (change.differs(field)) keep(setting, kept);
  };
  const bool versioned = change["versioning"] == "on";
  keep_field(
      "versioning", "versioning",
      std::string(versioning_name(versioned ? Versioning::kEnabled : Versioning::kSuspended)));
  keep_field("class", kStorageClassSetting,
             change["class"] == "STANDARD" ? "" : change.text("class"));
  for (const char* field : {"quota", "quota_objects"})
    keep_field(field, "quota",
               to_string(Quota{change.limit("quota"), change.limit("quota_objects")}));
  keep_field("stale_reads", kStaleReadsSetting, change.flag("stale_reads") ? "1" : "");
  keep_field("compression", kCompressionSetting, change.flag("compression") ? "on" : "off");
  keep_field("keep_removed", kKeepRemovedSetting,
             change["keep_removed"].is_null() ? "" : change["keep_removed"].dump());
  keep_field("policy", "policy", change["policy"]);
  keep_field("acl", "acl", acl_kept(change["acl"], bucket.owner, users));
  const std::string blocked = joined(change["public_access_block"], ",");
  keep_field("public_access_block", "publicAccessBlock", blocked.empty() ? "" : blocked + ",");
  parse_settings(bucket);
  for (const XmlSetting& one : kXmlSettings) {
    const bool locks = std::string_view(one.field) == "retention" && change.differs("object_lock");
    if (!change.differs(one.field) && !locks) continue;
    TRY(const auto kept, xml_setting_kept(change, one, bucket));
    keep(one.setting, kept.value_or(""));
  }
  parse_settings(bucket);
  return changes;
}

}  // namespace covey
