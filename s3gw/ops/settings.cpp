// GET, PUT and DELETE of a bucket's settings. Where a feature is not built, a GET answers as AWS
// does for a bucket where it is not set, a PUT that only says so is taken, any other is 501.
#include "s3gw/ops/settings.h"

#include "base/core/limits.h"
#include "s3gw/ops/bucket_log.h"
#include "s3gw/ops/cors.h"
#include "s3gw/ops/encryption.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/lifecycle.h"
#include "s3gw/ops/lock.h"
#include "s3gw/ops/new_bucket.h"
#include "s3gw/ops/reply.h"
#include "s3gw/ops/text.h"
#include "s3gw/ops/website.h"
#include "s3gw/xml/shape.h"

namespace covey {

using Kept = Result<std::optional<std::string>>;

// ---- parsers

static std::unexpected<Error> not_built(std::string what) {
  return s3_error(S3Code::kNotImplemented, what + " is not implemented by this version of Covey.");
}

// Nobody pays anything here; what it asks of requests holds (access.cpp).
static Kept parse_request_payment(SettingPut&, const XmlNode& root) {
  std::string_view payer = root.value("Payer");
  if (payer != "BucketOwner" && payer != "Requester")
    return malformed_xml("Payer must be BucketOwner or Requester.");
  if (payer == "BucketOwner") return std::optional<std::string>();
  return std::optional<std::string>(payer);
}

static std::string show_request_payment(std::string_view kept) {
  XmlWriter xml("RequestPaymentConfiguration");
  xml.element("Payer", kept);
  return xml.take();
}

// Kept and told: there is no faster way in than the one that everybody has.
static Kept parse_accelerate(SettingPut& put, const XmlNode& root) {
  std::string_view status = root.value("Status");
  if (status != "Enabled" && status != "Suspended")
    return malformed_xml("Status must be Enabled or Suspended.");
  if (put.bucket.name.find('.') != std::string::npos)
    return s3_error(S3Code::kInvalidRequest,
                    "S3 Transfer Acceleration is not supported for buckets with periods (.) in "
                    "their names");
  return std::optional<std::string>(status);
}

static std::string show_accelerate(std::string_view kept) {
  XmlWriter xml("AccelerateConfiguration");
  xml.element("Status", kept);
  return xml.take();
}

Result<std::string> check_ownership(std::string_view name, const Acl& acl,
                                    const std::string& owner) {
  auto ownership = ownership_named(name);
  if (!ownership)
    return s3_error(S3Code::kInvalidArgument,
                    "Invalid x-amz-object-ownership header: " + std::string(name));
  bool shared = std::any_of(acl.begin(), acl.end(),
                            [&](const AclGrant& grant) { return grant.grantee != owner; });
  if (*ownership == Ownership::kBucketOwnerEnforced && shared)
    return s3_error(S3Code::kInvalidBucketAclWithObjectOwnership);
  return std::string(name);
}

static Kept parse_ownership(SettingPut& put, const XmlNode& root) {
  const XmlNode* rule = root.child("Rule");
  if (!rule || root.children.size() != 1 || !ownership_named(rule->value("ObjectOwnership")))
    return malformed_xml(
        "OwnershipControls must contain exactly one Rule, with ObjectOwnership set to "
        "BucketOwnerEnforced, BucketOwnerPreferred or ObjectWriter.");
  TRY(std::string kept,
      check_ownership(rule->value("ObjectOwnership"), put.bucket.acl, put.bucket.owner));
  return std::optional(std::move(kept));
}

static std::string show_ownership(std::string_view kept) {
  XmlWriter xml("OwnershipControls");
  xml.open("Rule");
  xml.element("ObjectOwnership", kept);
  xml.close("Rule");
  return xml.take();
}

static constexpr std::pair<std::string_view, bool PublicAccessBlock::*> kPublicAccess[] = {
    {"BlockPublicAcls", &PublicAccessBlock::block_acls},
    {"IgnorePublicAcls", &PublicAccessBlock::ignore_acls},
    {"BlockPublicPolicy", &PublicAccessBlock::block_policy},
    {"RestrictPublicBuckets", &PublicAccessBlock::restrict_buckets}};

void close_settings(std::map<std::string, std::string>& settings) {
  settings.emplace("ownershipControls", ownership_name(Ownership::kBucketOwnerEnforced));
  settings["publicAccessBlock"] = to_string(PublicAccessBlock{true, true, true, true});
}

static Kept parse_public_access(SettingPut&, const XmlNode& root) {
  PublicAccessBlock block;
  for (auto& [name, member] : kPublicAccess) {
    std::string value = lower(root.value(name));
    if (!value.empty() && value != "true" && value != "false")
      return malformed_xml(std::string(name) + " must be true or false.");
    block.*member = value == "true";
  }
  // Set with nothing on is not the same as not set. A comma alone names nothing.
  std::string kept = to_string(block);
  return std::optional(kept.empty() ? std::string(",") : std::move(kept));
}

static std::string show_public_access(std::string_view kept) {
  XmlWriter xml("PublicAccessBlockConfiguration");
  for (auto& [name, member] : kPublicAccess)
    xml.flag(name, kept.find(std::string(name) + ",") != std::string_view::npos);
  return xml.take();
}

// Once set it can be suspended, never taken back.
static Kept parse_versioning(SettingPut& put, const XmlNode& root) {
  if (root.value("MfaDelete") == "Enabled") return not_built("MfaDelete");
  const XmlNode* status = root.child("Status");
  if (!status) return s3_error(S3Code::kIllegalVersioningConfigurationException);
  if (!versioning_named(status->text)) return malformed_xml("Status must be Enabled or Suspended.");
  if (put.bucket.consistency == Consistency::kAvailable)
    return s3_error(
        S3Code::kNotImplemented,
        "Versioning requires a bucket with strong consistency. This bucket uses 'available' "
        "consistency, in which versions are reserved for conflicting writes.");
  if (put.bucket.lock.enabled && status->text != versioning_name(Versioning::kEnabled))
    return s3_error(S3Code::kInvalidBucketState,
                    "An Object Lock configuration is present on this bucket, so the versioning "
                    "state cannot be changed.");
  return std::optional<std::string>(status->text);
}

static Task<Status> check_versioning(Call& call, std::string kept) {
  LinkApi* links = call.gateway.settings().links;
  if (!links || !call.bucket->replicates || versioning_named(kept) == Versioning::kEnabled)
    co_return Status();
  co_return co_await links->check_suspension(call);
}

static std::string show_versioning(std::string_view kept) {
  XmlWriter xml("VersioningConfiguration");
  xml.element("Status", kept);
  return xml.take();
}

static Kept parse_tags(SettingPut&, const XmlNode& root) {
  const XmlNode* set = root.child("TagSet");
  if (!set) return malformed_xml("Tagging must contain a TagSet.");
  TRY(std::string kept, read_bucket_tags(*set));
  return std::optional(std::move(kept));
}

// ---- the table

static constexpr BucketSetting kSettings[] = {
    {"abac", {}, {{}, "AbacStatus", "<Status>Disabled</Status>"}},
    {"accelerate",
     "AccelerateConfiguration(Status)",
     {{}, "AccelerateConfiguration", ""},
     parse_accelerate,
     show_accelerate},
    {"cors",
     "CORSConfiguration(CORSRule(*))",
     {S3Code::kNoSuchCORSConfiguration, {}, {}},
     parse_cors,
     show_cors},
    {"encryption",
     "ServerSideEncryptionConfiguration(Rule(ApplyServerSideEncryptionByDefault(SSEAlgorithm "
     "KMSMasterKeyID) BucketKeyEnabled BlockedEncryptionTypes(EncryptionType)))",
     {S3Code::kServerSideEncryptionConfigurationNotFoundError, "ServerSideEncryptionConfiguration",
      "<Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm>"
      "</ApplyServerSideEncryptionByDefault><BucketKeyEnabled>false</BucketKeyEnabled></Rule>"},
     parse_encryption_rule,
     show_encryption_rule,
     {},
     nullptr,
     nullptr,
     encrypts_always},
    {"lifecycle",
     "LifecycleConfiguration(Rule(*))",
     {S3Code::kNoSuchLifecycleConfiguration, {}, {}},
     parse_lifecycle,
     show_lifecycle,
     {},
     add_lifecycle_headers},
    {"logging",
     "BucketLoggingStatus(LoggingEnabled(TargetBucket TargetPrefix TargetGrants(*) "
     "TargetObjectKeyFormat(SimplePrefix PartitionedPrefix(PartitionDateSource))))",
     {{}, "BucketLoggingStatus", ""},
     parse_logging,
     show_logging,
     {},
     nullptr,
     check_logging},
    {"object-lock",
     "ObjectLockConfiguration(ObjectLockEnabled Rule(DefaultRetention(Mode Days Years)))",
     {S3Code::kObjectLockConfigurationNotFoundError, {}, {}},
     parse_object_lock,
     show_object_lock},
    {"ownershipControls",
     "OwnershipControls(Rule(ObjectOwnership))",
     {S3Code::kOwnershipControlsNotFoundError, {}, {}},
     parse_ownership,
     show_ownership},
    {"publicAccessBlock",
     "PublicAccessBlockConfiguration(BlockPublicAcls IgnorePublicAcls BlockPublicPolicy "
     "RestrictPublicBuckets)",
     {S3Code::kNoSuchPublicAccessBlockConfiguration, {}, {}},
     parse_public_access,
     show_public_access},
    {"requestPayment",
     "RequestPaymentConfiguration(Payer)",
     {{}, "RequestPaymentConfiguration", "<Payer>BucketOwner</Payer>"},
     parse_request_payment,
     show_request_payment},
    {"tagging", "Tagging(TagSet(Tag(Key Value)))", {S3Code::kNoSuchTagSet, {}, {}}, parse_tags},
    {"versioning",
     "VersioningConfiguration(Status MfaDelete)",
     {{}, "VersioningConfiguration", ""},
     parse_versioning,
     show_versioning,
     {},
     nullptr,
     check_versioning},
    {"website",
     "WebsiteConfiguration(IndexDocument(Suffix) ErrorDocument(Key) "
     "RedirectAllRequestsTo(HostName Protocol) "
     "RoutingRules(RoutingRule(Condition(HttpErrorCodeReturnedEquals KeyPrefixEquals) "
     "Redirect(HostName HttpRedirectCode Protocol ReplaceKeyPrefixWith ReplaceKeyWith))))",
     {S3Code::kNoSuchWebsiteConfiguration, {}, {}},
     parse_website},

    // With ids.
    {"analytics",
     {},
     {S3Code::kNoSuchConfiguration, {}, {}},
     nullptr,
     nullptr,
     "ListBucketAnalyticsConfigurationResult"},
    {"intelligent-tiering",
     {},
     {S3Code::kNoSuchConfiguration, {}, {}},
     nullptr,
     nullptr,
     "ListBucketIntelligentTieringConfigurationsOutput"},
    {"inventory",
     {},
     {S3Code::kNoSuchConfiguration, {}, {}},
     nullptr,
     nullptr,
     "ListInventoryConfigurationsResult"},
    {"metrics",
     {},
     {S3Code::kNoSuchConfiguration, {}, {}},
     nullptr,
     nullptr,
     "ListMetricsConfigurationsResult"},
};

const BucketSetting* find_bucket_setting(std::string_view name) {
  for (const BucketSetting& setting : kSettings)
    if (setting.name == name) return &setting;
  return nullptr;
}

std::unexpected<Error> SettingPut::bad_argument(std::string message, std::string name,
                                                std::string value) {
  error_elements.emplace_back("ArgumentName", std::move(name));
  error_elements.emplace_back("ArgumentValue", std::move(value));
  return s3_error(S3Code::kInvalidArgument, std::move(message));
}

Kept parse_setting(std::string_view name, SettingPut& put, const XmlNode& document) {
  const BucketSetting& setting = *find_bucket_setting(name);
  TRY_STATUS(check_shape(document, setting.shape));
  return setting.parse(put, document);
}

static Kept parse_sent(Call& call, std::string_view name, const XmlNode& document) {
  auto new_id = [&call] { return call.runtime().rng.id<OperationId>().hex(); };
  SettingPut put{*call.bucket, new_id, call.header_or_empty(kMinimumSize)};
  Kept kept = parse_setting(name, put, document);
  for (auto& element : put.error_elements) call.error_elements.push_back(std::move(element));
  return kept;
}

// ---- the operations

ReplyTask get_bucket_setting(Call& call) {
  const BucketSetting& setting = *find_bucket_setting(call.route.subresource);
  auto kept = call.bucket->settings.find(std::string(setting.name));
  if (kept != call.bucket->settings.end()) {
    HttpResponse reply = xml_reply(setting.show ? setting.show(kept->second) : kept->second);
    if (setting.headers) setting.headers(kept->second, reply);
    co_return reply;
  }
  if (!setting.list_root.empty() && !call.has("id")) {
    XmlWriter xml(setting.list_root);
    xml.flag("IsTruncated", false);
    co_return xml_reply(xml.take());
  }
  if (setting.unset.error && !(setting.holds && setting.holds(call)))
    co_return s3_error(*setting.unset.error);
  XmlWriter xml(setting.unset.root);
  xml.raw(setting.unset.body);
  co_return xml_reply(xml.take());
}

static Task<Status> keep(Call& call, const BucketSetting& setting,
                         std::optional<std::string> value) {
  std::string name(setting.name);
  if (!value && !call.bucket->settings.contains(name)) co_return Status();
  CO_TRY(BucketRef now, co_await call.store().buckets().set(call.bucket_name, std::move(name),
                                                            std::move(value), call.soon()));
  co_return Status();
}

ReplyTask put_bucket_setting(Call& call) {
  const BucketSetting& setting = *find_bucket_setting(call.route.subresource);
  CO_TRY(std::string body,
         co_await read_small_body(call.http, call.who, kXmlBodyBytesMax, call.runtime().cpu));
  if (!setting.parse)
    co_return not_built("Setting the " + std::string(setting.name) + " sub-resource");
  if (body.empty()) co_return s3_error(S3Code::kMissingRequestBodyError);
  CO_TRY(XmlNode document, parse_xml(body));
  CO_TRY(std::optional<std::string> value, parse_sent(call, setting.name, document));
  if (value && setting.check) {
    std::string kept = *value;
    CO_TRY_STATUS(co_await setting.check(call, std::move(kept)));
  }
  HttpResponse reply = empty_reply(setting.name == "tagging" ? 204 : 200);
  if (value && setting.headers) setting.headers(*value, reply);
  CO_TRY_STATUS(co_await keep(call, setting, std::move(value)));
  co_return reply;
}

ReplyTask delete_bucket_setting(Call& call) {
  const BucketSetting& setting = *find_bucket_setting(call.route.subresource);
  if (!setting.list_root.empty()) co_return s3_error(S3Code::kNoSuchConfiguration);
  std::optional<std::string> none;
  CO_TRY_STATUS(co_await keep(call, setting, std::move(none)));
  co_return empty_reply(204);
}

}  // namespace covey
