#include "features/apply/file/schema.h"

#include <fmt/format.h>

#include "base/core/check.h"
#include "store/objects/model/storage_class.h"

namespace covey {
namespace {

using enum FieldType;

FileField table_of(std::vector<FileField> fields) {
  return FileField("", kTable).with(std::move(fields));
}
FileField map_of(std::string_view name, FileField value) {
  return FileField(name, kMap).with({std::move(value)});
}

FileField class_field(std::string_view name, FieldType type, unsigned rules = 0) {
  return FileField(name, type, rules).one_of(fmt::format("{}", fmt::join(kStorageClasses, " ")));
}

// Of policies, groups and users.
std::vector<FileField> with_identity(std::vector<FileField> fields) {
  fields.push_back(FileField("path", kText, kAtCreation).by_default("/"));
  fields.emplace_back("account", kText, kAtCreation);
  return fields;
}

std::vector<FileField> with_policies(std::vector<FileField> fields) {
  fields.push_back(FileField("policies", kSet).refers_to("policy"));
  fields.push_back(map_of("inline_policies", {"", kDocument}));
  fields.emplace_back("disabled", kFlag);
  return with_identity(std::move(fields));
}

FileField lifecycle_field() {
  return FileField("lifecycle", kTables)
      .in_xml("Rule")
      .with(
          {FileField("id", kText).in_xml("ID"),
           FileField("disabled", kFlag, kAlwaysInXml).in_xml("Status").one_of("Enabled Disabled"),
           FileField("prefix", kText).in_xml("Filter/And/Prefix"),
           map_of("tags", {"", kText}).in_xml("Filter/And/Tag"),
           FileField("larger_than", kSize).in_xml("Filter/And/ObjectSizeGreaterThan"),
           FileField("smaller_than", kSize).in_xml("Filter/And/ObjectSizeLessThan"),
           FileField("expire_days", kNumber).in_xml("Expiration/Days"),
           FileField("expire_date", kTime).in_xml("Expiration/Date"),
           FileField("expire_delete_markers", kFlag).in_xml("Expiration/ExpiredObjectDeleteMarker"),
           FileField("noncurrent_days", kNumber)
               .in_xml("NoncurrentVersionExpiration/NoncurrentDays"),
           FileField("keep_noncurrent", kNumber)
               .in_xml("NoncurrentVersionExpiration/NewerNoncurrentVersions"),
           FileField("abort_uploads_days", kNumber)
               .in_xml("AbortIncompleteMultipartUpload/DaysAfterInitiation"),
           FileField("transitions", kTables)
               .in_xml("Transition")
               .with({FileField("days", kNumber).in_xml("Days"),
                      FileField("date", kTime).in_xml("Date"),
                      class_field("class", kText, kRequired).in_xml("StorageClass")}),
           FileField("noncurrent_transitions", kTables)
               .in_xml("NoncurrentVersionTransition")
               .with({FileField("days", kNumber, kRequired).in_xml("NoncurrentDays"),
                      FileField("keep", kNumber).in_xml("NewerNoncurrentVersions"),
                      class_field("class", kText, kRequired).in_xml("StorageClass")})});
}

FileField website_field() {
  return FileField("website", kTable)
      .with(
          {FileField("index", kText).in_xml("IndexDocument/Suffix"),
           FileField("error", kText).in_xml("ErrorDocument/Key"),
           FileField("redirect_host", kText).in_xml("RedirectAllRequestsTo/HostName"),
           FileField("redirect_protocol", kText).in_xml("RedirectAllRequestsTo/Protocol"),
           FileField("rules", kTables)
               .in_xml("RoutingRules/RoutingRule")
               .with(
                   {FileField("if_prefix", kText).in_xml("Condition/KeyPrefixEquals"),
                    FileField("if_error", kNumber).in_xml("Condition/HttpErrorCodeReturnedEquals"),
                    FileField("host", kText).in_xml("Redirect/HostName"),
                    FileField("protocol", kText).in_xml("Redirect/Protocol"),
                    FileField("status", kNumber).in_xml("Redirect/HttpRedirectCode"),
                    FileField("prefix", kText).in_xml("Redirect/ReplaceKeyPrefixWith"),
                    FileField("key", kText).in_xml("Redirect/ReplaceKeyWith")})});
}

FileField bucket_fields() {
  return table_of(
      {FileField("owner", kText, kNeverPruned).refers_to("user"),
       FileField("consistency", kText, kFixed).one_of("strong available").by_default("strong"),
       {"region", kText, kAtCreation},
       FileField("versioning", kText, kNeverPruned).one_of("off on suspended").by_default("off"),
       {"object_lock", kFlag, kNeverPruned},
       FileField("retention", kTable)
           .with({FileField("mode", kText, kRequired)
                      .one_of("GOVERNANCE COMPLIANCE")
                      .in_xml("Rule/DefaultRetention/Mode"),
                  FileField("days", kNumber).in_xml("Rule/DefaultRetention/Days"),
                  FileField("years", kNumber).in_xml("Rule/DefaultRetention/Years")}),
       class_field("class", kText).by_default("STANDARD"),
       {"quota", kSize},
       {"quota_objects", kNumber},
       {"stale_reads", kFlag},
       {"compression", kFlag, kNeverPruned},
       {"keep_removed", kDuration},
       map_of("allow", FileField("", kSet).one_of("read write owner")).refers_to("user"),
       {"policy", kDocument},
       map_of("acl", FileField("", kSet).one_of("read write read_acp write_acp")).refers_to("user"),
       FileField("ownership", kText)
           .one_of("ObjectWriter BucketOwnerPreferred BucketOwnerEnforced")
           .in_xml("Rule/ObjectOwnership"),
       FileField("public_access_block", kSet)
           .one_of("BlockPublicAcls IgnorePublicAcls BlockPublicPolicy RestrictPublicBuckets"),
       FileField("requester_pays", kFlag).in_xml("Payer").one_of("BucketOwner Requester"),
       map_of("tags", {"", kText}).in_xml("TagSet/Tag"),
       FileField("encryption", kTable)
           .in_xml("Rule")
           .with(
               {FileField("algorithm", kText, kRequired)
                    .one_of("AES256 aws:kms")
                    .in_xml("ApplyServerSideEncryptionByDefault/SSEAlgorithm"),
                FileField("key", kText).in_xml("ApplyServerSideEncryptionByDefault/KMSMasterKeyID"),
                FileField("bucket_key", kFlag, kAlwaysInXml).in_xml("BucketKeyEnabled")}),
       FileField("logging", kTable)
           .in_xml("LoggingEnabled")
           .with({FileField("bucket", kText, kRequired).refers_to("bucket").in_xml("TargetBucket"),
                  FileField("prefix", kText, kAlwaysInXml).in_xml("TargetPrefix"),
                  FileField("partition_by", kText)
                      .one_of("EventTime DeliveryTime")
                      .in_xml("TargetObjectKeyFormat/PartitionedPrefix/PartitionDateSource")}),
       website_field(),
       FileField("cors", kTables)
           .in_xml("CORSRule")
           .with({FileField("id", kText).in_xml("ID"),
                  FileField("origins", kList, kRequired).in_xml("AllowedOrigin"),
                  FileField("methods", kList, kRequired)
                      .one_of("GET HEAD PUT POST DELETE")
                      .in_xml("AllowedMethod"),
                  FileField("headers", kList).in_xml("AllowedHeader"),
                  FileField("expose", kList).in_xml("ExposeHeader"),
                  FileField("max_age_seconds", kNumber).in_xml("MaxAgeSeconds")}),
       lifecycle_field(),
       FileField("events", kTables)
           .with({{"id", kText},
                  FileField("target", kText, kRequired).refers_to("target"),
                  {"events", kList, kRequired},
                  {"prefix", kText},
                  {"suffix", kText}})});
}

FileField target_fields() {
  return table_of({FileField("kind", kText, kRequired | kFixed)
                       .one_of("webhook kafka mqtt nats amqp redis queue"),
                   {"address", kAddress, kNeverPruned},
                   FileField("format", kText).one_of("aws minio").by_default("aws"),
                   {"topic", kText},
                   {"exchange", kText},
                   {"user", kText},
                   FileField("password", kSecret).given_to("address"),
                   {"signing_key", kSecret, kNeverPruned},
                   {"sasl", kText},
                   {"mqtt5", kFlag},
                   {"ca", kText},
                   {"connections", kNumber},
                   {"batch", kNumber},
                   {"max_length", kNumber},
                   {"timeout", kDuration},
                   {"all_owners", kFlag},
                   FileField("owners", kSet).refers_to("user"),
                   FileField("readers", kSet).refers_to("user")});
}

FileField link_fields() {
  const FileField rules =
      table_of({{"to", kText}, {"prefixes", kSet}, {"mirror", kFlag}, {"only_new", kFlag}});
  return table_of({{"address", kText, kRequired},
                   {"key", kText, kRequired},
                   FileField("secret", kSecret, kRequired).given_to("key"),
                   {"plain", kFlag, kFixed},
                   FileField("region", kText).by_default("us-east-1"),
                   {"virtual_hosts", kFlag},
                   {"ca", kText},
                   {"users", kFlag},
                   {"bandwidth", kBandwidth},
                   {"hours", kHours},
                   {"first", kList},
                   {"paused", kFlag},
                   {"all_owners", kFlag},
                   FileField("owners", kSet).refers_to("user"),
                   map_of("buckets", rules).refers_to("bucket")});
}

std::vector<FileField> make_sections() {
  return {
      map_of("policy",
             table_of(with_identity({{"document", kDocument, kRequired}, {"description", kText}}))),
      map_of("group", table_of(with_policies({}))),
      map_of("user",
             table_of(with_policies({{"id", kText, kAtCreation},
                                     {"name", kText, kAtCreation},
                                     FileField("minio_root", kText, kAtCreation).refers_to("user"),
                                     FileField("groups", kSet).refers_to("group"),
                                     {"quota", kSize},
                                     {"quota_objects", kNumber}}))),
      map_of("key", table_of({FileField("user", kText, kRequired | kFixed).refers_to("user"),
                              {"secret", kSecret, kRequired},
                              {"name", kText, kAtCreation},
                              FileField("minio_root", kText, kAtCreation).refers_to("user"),
                              FileField("create_buckets", kFlag).by_default(true),
                              {"policy", kDocument},
                              {"buckets", kList},
                              {"expires", kTime},
                              {"disabled", kFlag},
                              {"label", kText},
                              {"description", kText}})),
      class_field("class", kMap).with({table_of({{"coded", kFlag}, {"slow", kFlag}})}),
      map_of("target", target_fields()),
      map_of("bucket", bucket_fields()),
      map_of("link", link_fields()),
      FileField("sso", kTable)
          .with({{"issuer", kText, kRequired},
                 {"client_id", kText, kRequired},
                 FileField("client_secret", kSecret).given_to("issuer"),
                 FileField("claim", kText).by_default("groups"),
                 {"scopes", kList},
                 {"label", kText},
                 FileField("groups", kMap, kRequired)
                     .with({FileField("", kSet).refers_to("policy")})}),
      // Last, so that a cluster with too few nodes gets everything else.
      FileField("layout", kTable)
          .with({FileField("tolerate", kNumber, kNeverPruned).by_default(1)}),
  };
}

}  // namespace

Doc FileField::default_value() const {
  if (!preset.is_null()) return preset;
  if (type <= kHours) return "";
  if (type == kFlag) return false;
  if (type <= kBandwidth) return nullptr;
  return type == kTable || type == kMap ? Doc::object() : Doc::array();
}

const FileField* FileField::find(std::string_view part) const {
  const auto at = std::ranges::find(fields, part, &FileField::name);
  return at == fields.end() ? nullptr : &*at;
}

const std::vector<FileField>& file_sections() {
  static const std::vector<FileField> kSections = make_sections();
  return kSections;
}

const FileField& file_section(std::string_view name) {
  const auto at = std::ranges::find(file_sections(), name, &FileField::name);
  CHECK(at != file_sections().end());
  return *at;
}

void visit_references(const FileField& field, const Doc& value,
                      const std::function<void(std::string_view, const std::string&)>& visit) {
  if (value.is_array()) {
    for (const Doc& item : value) visit_references(field, item, visit);
  } else if (value.is_object()) {
    for (const auto& [name, part] : value.items()) {
      if (field.type == kMap && !field.refers.empty()) visit(field.refers, name);
      visit_references(field.type == kMap ? field.fields[0] : *field.find(name), part, visit);
    }
  } else if (!field.refers.empty() && value != "") {
    visit(field.refers, value.get<std::string>());
  }
}

bool holds_secret(const FileField& field, const Doc& value) {
  if (field.type != kAddress) return field.type == kSecret && value != "";
  // Many services put the secret of a webhook into its path.
  const std::string address = value;
  const size_t scheme = address.find("://");
  const size_t path = address.find('/', scheme == std::string::npos ? 0 : scheme + 3);
  return address.find_first_of("@?") != std::string::npos || path < address.size() - 1;
}

std::string entry_title(std::string_view section, const std::string& name) {
  return std::string(section) + (name.empty() ? "" : " " + name);
}

}  // namespace covey
