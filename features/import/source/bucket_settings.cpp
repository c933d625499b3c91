#include "features/import/source/bucket_settings.h"

#include "features/import/source/bucket_settings_lifecycle.h"
#include "features/import/source/bucket_settings_policy.h"
#include "features/import/source/minio_json.h"
#include "s3gw/ops/setting_put.h"
#include "store/objects/users/accounts.h"

namespace covey {
namespace {

// No server lists this origin, so one that allows it allows all.
constexpr const char* kNobodysOrigin = "https://covey.invalid";
// MinIO has no CORS rules for a bucket. Unless it is told otherwise, it allows every origin.
constexpr std::string_view kEveryOrigin =
    "<CORSConfiguration><CORSRule><ID>as-in-minio</ID><AllowedOrigin>*</AllowedOrigin>"
    "<AllowedMethod>GET</AllowedMethod><AllowedMethod>HEAD</AllowedMethod>"
    "<AllowedMethod>PUT</AllowedMethod><AllowedMethod>POST</AllowedMethod>"
    "<AllowedMethod>DELETE</AllowedMethod><AllowedHeader>*</AllowedHeader>"
    "<ExposeHeader>ETag</ExposeHeader><ExposeHeader>Accept-Ranges</ExposeHeader>"
    "<ExposeHeader>Content-Range</ExposeHeader><ExposeHeader>Content-Encoding</ExposeHeader>"
    "<ExposeHeader>Content-Disposition</ExposeHeader><ExposeHeader>x-amz-version-id</ExposeHeader>"
    "</CORSRule></CORSConfiguration>";

// A setting that does not come. It is named if its document has the element.
struct LeftSetting {
  const char *name, *element;
  bool in_minio;
  const char* note;
};
constexpr LeftSetting kLeftSettings[] = {
    {"notification", "", true,
     "Notification rules are not imported. Add the targets with `covey event target add` and "
     "recreate the rules after the switch."},
    {"replication", "Rule", true,
     "Replication rules are not imported. Set up replication with `covey link add` after the "
     "switch."},
    {"website", "", false,
     "The website configuration is not imported. Set it again after the switch."},
    {"logging", "LoggingEnabled", false,
     "The access logging configuration is not imported. Set it again after the switch."},
};

class OldSettingsReader {
 public:
  OldSettingsReader(S3Client& client, Accounts& accounts, std::string bucket, bool minio)
      : client_(client), accounts_(accounts), minio_(minio) {
    bucket_.name = std::move(bucket);
  }

  Task<Result<SettingsOfOldBucket>> read() {
    CO_TRY(XmlNode document, co_await get_xml("versioning"));
    take_versioning(document);
    CO_TRY(document, co_await get_xml("object-lock"));
    take_lock(std::move(document));
    CO_TRY(document, co_await get_xml("lifecycle"));
    if (auto kept = carry_lifecycle(document, minio_, out_.notes))
      out_.settings["lifecycle"] = *kept;
    CO_TRY(document, co_await get_xml("tagging"));
    if (const XmlNode* tags = document.child("TagSet"); tags && !tags->children.empty())
      take("tagging", document);
    CO_TRY(document, co_await get_xml("cors"));
    take_cors(document);
    CO_TRY(document, co_await get_xml("encryption"));
    take_encryption(std::move(document));
    CO_TRY_STATUS(co_await read_policy());
    if (minio_) {
      CO_TRY_STATUS(co_await read_quota());
    } else {
      CO_TRY(document, co_await get_xml("acl"));
      name_grants(document);
    }
    for (const LeftSetting& left : kLeftSettings) {
      if (minio_ && !left.in_minio) continue;
      CO_TRY(document, co_await get_xml(left.name));
      if (*left.element ? document.child(left.element) != nullptr : !document.children.empty())
        note(left.note);
    }
    co_return std::move(out_);
  }

 private:
  void note(std::string sentence) { out_.notes.push_back(std::move(sentence)); }

  // Without these an import would lose versions, or their locks.
  static bool is_needed(std::string_view name) {
    return name == "versioning" || name == "object-lock";
  }

  // Empty: it is not set, or the store does not have such a setting.
  Task<Result<std::string>> get(S3Call call, std::string name) {
    auto reply = co_await client_.call(std::move(call));
    if (reply) {
      any_origin_ |= !reply->header("access-control-allow-origin").empty();
      co_return std::move(reply->body);
    }
    const S3Refusal refusal = refusal_of(reply.error());
    if (refusal.status == 403 && (refusal.code == "AccessDenied" || name == "quota")) {
      if (is_needed(name))
        co_return fail(ErrorCode::kInvalid,
                       "the access key is not allowed to read the bucket's ?" + name +
                           " subresource; grant that permission in the source store");
      unread_.insert(name);
      note("The " + name +
           " setting is not imported because the access key is not allowed to read it.");
      co_return std::string();
    }
    const bool unknown = refusal.status == 405 || refusal.status == 501 ||
                         (refusal.status == 400 && !is_needed(name)) ||
                         refusal.code == "NotImplemented" || refusal.code == "InvalidRequest";
    const bool unset =
        refusal.status == 404 && (!reply.is(ErrorCode::kNoSuchBucket) || name == "quota");
    if (unknown || unset) co_return std::string();
    co_return std::unexpected<Error>(std::move(reply).error());
  }

  Task<Result<std::string>> get_setting(const std::string& name) {
    S3Call call;
    call.bucket = bucket_.name;
    call.query.emplace_back(name, "");
    if (minio_) call.headers.emplace_back("origin", kNobodysOrigin);
    return get(std::move(call), name);
  }

  // An element without a name: it is not set.
  Task<Result<XmlNode>> get_xml(std::string name) {
    CO_TRY(const std::string body, co_await get_setting(name));
    if (trim_space(body).empty()) co_return XmlNode();
    auto document = parse_xml(body);
    // Some stores take a sub-resource that they do not know for a listing.
    if (document) co_return document->name == "ListBucketResult" ? XmlNode() : std::move(*document);
    if (is_needed(name))
      co_return fail(ErrorCode::kInvalid,
                     "the source store's response to ?" + name + " is not valid XML");
    note("The " + name + " setting is not imported because it is not valid XML.");
    co_return XmlNode();
  }

  bool take(const std::string& name, const XmlNode& document) {
    SettingPut put{bucket_};
    const auto kept = parse_setting(name, put, document);
    if (kept && *kept) out_.settings[name] = **kept;
    if (!kept)
      note("The " + name + " setting is not imported because Covey rejects it: " +
           foreign_name(kept.error().message));
    return kept.has_value();
  }

  void take_status(std::string_view status) {
    XmlNode plain{"VersioningConfiguration"};
    plain.children.push_back({"Status", std::string(status)});
    if (take("versioning", plain)) bucket_.versioning = *versioning_named(status);
  }

  void take_versioning(const XmlNode& document) {
    const std::string_view status = document.value("Status");
    if (versioning_named(status)) take_status(status);
    std::string excluded = document.value("ExcludeFolders") == "true" ? "folders" : "";
    for (const XmlNode& child : document.children)
      if (child.name == "ExcludedPrefixes")
        excluded += (excluded.empty() ? "" : ", ") + foreign_name(child.value("Prefix"));
    if (!excluded.empty())
      note("MinIO excludes " + excluded +
           " from versioning, but Covey versions all keys. Add a lifecycle rule to expire "
           "noncurrent versions of the excluded keys.");
    if (document.value("MfaDelete") == "Enabled") note("The MFA delete setting is not imported.");
  }

  void take_lock(XmlNode document) {
    if (document.value("ObjectLockEnabled") != "Enabled") return;
    take_status("Enabled");
    if (const XmlNode* rule = document.child("Rule"); !rule || !rule->children.empty())
      if (take("object-lock", document)) return;
    document.children = {{"ObjectLockEnabled", "Enabled"}};
    take("object-lock", document);
  }

  void take_cors(const XmlNode& document) {
    if (!document.children.empty()) {
      take("cors", document);
    } else if (minio_ && any_origin_) {
      take("cors", *parse_xml(kEveryOrigin));
    } else if (minio_) {
      note(
          "MinIO's list of allowed CORS origins is not imported. If browsers need access, set CORS "
          "rules after the switch.");
    }
  }

  void take_encryption(XmlNode document) {
    if (document.children.empty() || !take("encryption", document)) return;
    Encryption encryption = parse_encryption(out_.settings["encryption"]);
    constexpr std::string_view kMinioArn = "arn:aws:kms:";
    if (minio_ && encryption.key_name.starts_with(kMinioArn))
      encryption.key_name.erase(0, kMinioArn.size());
    const std::string key(key_name_of(encryption.key_name));
    auto usable = [&key](const auto& one) { return one.name == key && !one.disabled; };
    if (!key.empty() && !std::ranges::any_of(accounts_.encryption().list(), usable)) {
      note("KMS key " + foreign_name(key) +
           " is not available in this cluster, so objects will be encrypted with the cluster's own "
           "key (SSE-S3) and requests that specify the KMS key will fail. To keep the key name, "
           "run `covey kms create " +
           foreign_name(key) + "` before the import.");
      encryption = {};
      encryption.kind = Encryption::Kind::kServer;
    }
    out_.settings["encryption"] = to_string(encryption);
  }

  Task<Status> read_policy() {
    CO_TRY(const std::string document, co_await get_setting("policy"));
    if (trim_space(document).empty() || trim_space(document).starts_with('<')) co_return Status();
    OldBucketPolicy old{bucket_.name, document, minio_};
    if (!minio_) {
      CO_TRY(const XmlNode block, co_await get_xml("publicAccessBlock"));
      old.restricted =
          block.value("RestrictPublicBuckets") == "true" || unread_.contains("publicAccessBlock");
    }
    if (auto kept = carry_bucket_policy(old, out_.notes))
      out_.settings["policy"] = std::move(*kept);
    co_return Status();
  }

  Task<Status> read_quota() {
    S3Call call;
    call.bucket = "minio";
    call.key = "admin/v3/get-bucket-quota";
    call.query.emplace_back("bucket", bucket_.name);
    CO_TRY(const std::string body, co_await get(std::move(call), "quota"));
    const nlohmann::json given = parse_foreign(body);
    Quota quota;
    for (const char* field : {"quota", "size"})  // the second has replaced the first
      if (const auto& bytes = foreign_field(given, field); bytes.is_number_unsigned() && bytes != 0)
        quota.bytes = bytes.get<uint64_t>();
    if (quota && json_text(given, "quotatype") == "fifo") {
      note(
          "The FIFO quota, which deletes old objects, is not imported because Covey does not "
          "support it.");
    } else if (quota) {
      out_.settings["quota"] = to_string(quota);
    }
    co_return Status();
  }

  void name_grants(const XmlNode& acl) {
    const XmlNode *owner = acl.child("Owner"), *grants = acl.child("AccessControlList");
    if (!owner || !grants) return;
    auto of_another = [owner](const XmlNode& grant) {
      const XmlNode* grantee = grant.child("Grantee");
      return grantee && grantee->value("ID") != owner->value("ID");
    };
    if (std::ranges::any_of(grants->children, of_another))
      note(
          "The ACL, which grants permissions to other users, is not imported. Grant those "
          "permissions with `covey bucket allow`.");
  }

  S3Client& client_;
  Accounts& accounts_;
  const bool minio_;
  BucketState bucket_;  // as far as the parsers look at it
  bool any_origin_ = false;
  std::set<std::string> unread_;  // settings that the key may not read
  SettingsOfOldBucket out_;
};

}  // namespace

Task<Result<SettingsOfOldBucket>> read_bucket_settings(S3Client& client, Accounts& accounts,
                                                       std::string bucket, bool minio) {
  OldSettingsReader reader(client, accounts, std::move(bucket), minio);
  co_return co_await reader.read();
}

}  // namespace covey
