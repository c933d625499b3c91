// Which operation a request asks for: by method, by what is addressed (service, bucket, object), by
// the sub-resource and by the parameters that select. The tables know every operation of AWS's
// API, built or not: a request for one must never be taken for another, least of all for a plain
// PUT or DELETE. What an operation needs to be allowed: s3gw/access/rights.cpp.
// Source: AWS, "Actions", S3 API reference (2026-11).
#include <algorithm>
#include <span>

#include "base/core/text.h"
#include "s3gw/ops/call.h"
#include "s3gw/ops/settings.h"

namespace covey {

static constexpr Route kServiceRoutes[] = {
    {"ListBuckets", "GET", "", 0, 0, list_buckets},
    {"ListenNotification", "GET", "events", 0, 0, listen_to_events},  // MinIO's
};

// The sub-resources that are settings stand in settings.cpp.
static constexpr Route kBucketRoutes[] = {
    {"ListObjects", "GET", "", 0, 0, list_objects},
    {"HeadBucket", "HEAD", "", 0, 0, head_bucket},
    {"CreateBucket", "PUT", "", 0, 0, create_bucket},
    {"DeleteBucket", "DELETE", "", 0, 0, delete_bucket},
    {"PostObject", "POST", "", 0, 0, post_object},
    {"DeleteObjects", "POST", "delete", 0, 0, delete_objects},
    {"GetBucketLocation", "GET", "location", 0, 0, get_bucket_location},
    {"ListMultipartUploads", "GET", "uploads", 0, 0, list_multipart_uploads},
    {"ListObjectVersions", "GET", "versions", 0, 0, list_object_versions},
    {"GetBucketAcl", "GET", "acl", 0, 0, get_bucket_acl},
    {"PutBucketAcl", "PUT", "acl", 0, 0, put_bucket_acl},
    {"GetBucketPolicy", "GET", "policy", 0, 0, get_bucket_policy},
    {"PutBucketPolicy", "PUT", "policy", 0, 0, put_bucket_policy},
    {"DeleteBucketPolicy", "DELETE", "policy", 0, 0, delete_bucket_policy},
    {"GetBucketPolicyStatus", "GET", "policyStatus", 0, 0, get_bucket_policy_status},
    {"GetBucketNotification", "GET", "notification", 0, 0, get_bucket_notification},
    {"PutBucketNotification", "PUT", "notification", 0, 0, put_bucket_notification},
    {"ListenBucketNotification", "GET", "events", 0, 0, listen_to_events},  // MinIO's
    {"GetBucketReplication", "GET", "replication", 0, 0, get_bucket_replication},
    {"PutBucketReplication", "PUT", "replication", 0, 0, put_bucket_replication},
    {"DeleteBucketReplication", "DELETE", "replication", 0, 0, delete_bucket_replication},
    {"ReplicateObjects", "POST", "covey-link", 0, 0, replicate_objects},  // Covey's
    {"CreateSession", "GET", "session", 0, 0, nullptr},
    {"GetBucketDefaultStorageClass", "GET", "default-storage-class", 0, 0, nullptr},
    {"PutBucketDefaultStorageClass", "PUT", "default-storage-class", 0, 0, nullptr},
    {"GetBucketMetadataConfiguration", "GET", "metadataConfiguration", 0, 0, nullptr},
    {"CreateBucketMetadataConfiguration", "POST", "metadataConfiguration", 0, 0, nullptr},
    {"DeleteBucketMetadataConfiguration", "DELETE", "metadataConfiguration", 0, 0, nullptr},
    {"GetBucketMetadataTableConfiguration", "GET", "metadataTable", 0, 0, nullptr},
    {"CreateBucketMetadataTableConfiguration", "POST", "metadataTable", 0, 0, nullptr},
    {"DeleteBucketMetadataTableConfiguration", "DELETE", "metadataTable", 0, 0, nullptr},
    {"UpdateBucketMetadataAnnotationTableConfiguration", "PUT", "metadataAnnotationTable", 0, 0,
     nullptr},
    {"UpdateBucketMetadataInventoryTableConfiguration", "PUT", "metadataInventoryTable", 0, 0,
     nullptr},
    {"UpdateBucketMetadataJournalTableConfiguration", "PUT", "metadataJournalTable", 0, 0, nullptr},
};

static constexpr Route kObjectRoutes[] = {
    {"GetObject", "GET", "", 0, kVersionId | kPartNumber, get_object},
    {"HeadObject", "HEAD", "", 0, kVersionId | kPartNumber, get_object},
    {"PutObject", "PUT", "", 0, 0, put_object},
    {"DeleteObject", "DELETE", "", 0, kVersionId, delete_object},
    {"CreateMultipartUpload", "POST", "uploads", 0, 0, create_multipart_upload},
    {"UploadPart", "PUT", "", kUploadId | kPartNumber, 0, upload_part},
    {"CompleteMultipartUpload", "POST", "", kUploadId, 0, complete_multipart_upload},
    {"AbortMultipartUpload", "DELETE", "", kUploadId, 0, abort_multipart_upload},
    {"ListParts", "GET", "", kUploadId, 0, list_parts},
    {"GetPart", "GET", "part", kUploadId | kPartNumber, 0, nullptr},
    {"GetObjectTagging", "GET", "tagging", 0, kVersionId, get_object_tagging},
    {"PutObjectTagging", "PUT", "tagging", 0, kVersionId, put_object_tagging},
    {"DeleteObjectTagging", "DELETE", "tagging", 0, kVersionId, delete_object_tagging},
    {"GetObjectAttributes", "GET", "attributes", 0, kVersionId, get_object_attributes},
    {"GetObjectAcl", "GET", "acl", 0, kVersionId, get_object_acl},
    {"PutObjectAcl", "PUT", "acl", 0, kVersionId, put_object_acl},
    {"GetObjectRetention", "GET", "retention", 0, kVersionId, get_object_retention},
    {"PutObjectRetention", "PUT", "retention", 0, kVersionId, put_object_retention},
    {"GetObjectLegalHold", "GET", "legal-hold", 0, kVersionId, get_object_legal_hold},
    {"PutObjectLegalHold", "PUT", "legal-hold", 0, kVersionId, put_object_legal_hold},
    {"GetObjectAnnotation", "GET", "annotation", 0, kVersionId | kAnnotationName, nullptr},
    {"PutObjectAnnotation", "PUT", "annotation", 0, kVersionId | kAnnotationName, nullptr},
    {"DeleteObjectAnnotation", "DELETE", "annotation", 0, kVersionId | kAnnotationName, nullptr},
    {"GetObjectTorrent", "GET", "torrent", 0, 0, nullptr},
    {"RestoreObject", "POST", "restore", 0, kVersionId, nullptr},
    {"SelectObjectContent", "POST", "select", 0, 0, nullptr},
    {"RenameObject", "PUT", "renameObject", 0, 0, nullptr},
    {"UpdateObjectEncryption", "PUT", "encryption", 0, kVersionId, nullptr},
};

static constexpr Route kPreflight = {"Preflight", "OPTIONS", "", 0, 0, preflight};

static constexpr std::pair<std::string_view, unsigned> kSelectors[] = {
    {"versionId", kVersionId},
    {"uploadId", kUploadId},
    {"partNumber", kPartNumber},
    {"annotationName", kAnnotationName}};

// Parameters of some operation that mean nothing to the others, which AWS ignores there; an empty
// value does not make a sub-resource of them.
static constexpr std::string_view kPlainParameters[] = {
    "continuation-token", "delimiter",          "encoding-type", "fetch-owner", "id",
    "key-marker",         "list-type",          "marker",        "max-keys",    "max-parts",
    "max-uploads",        "part-number-marker", "prefix",        "select-type", "start-after",
    "upload-id-marker",   "version-id-marker",  "x-id"};

static bool is_subresource(std::string_view name) {
  auto has = [name](std::span<const Route> routes) {
    return std::any_of(routes.begin(), routes.end(),
                       [name](const Route& route) { return route.subresource == name; });
  };
  return !name.empty() && (find_bucket_setting(name) || has(kBucketRoutes) || has(kObjectRoutes));
}

static bool is_plain(std::string_view name) {
  return name.empty() || name.starts_with("x-amz-") || name.starts_with("X-Amz-") ||
         name.starts_with("response-") ||
         std::find(std::begin(kPlainParameters), std::end(kPlainParameters), name) !=
             std::end(kPlainParameters);
}

// What the query says of the operation.
struct Asked {
  std::string_view subresource;  // empty: none
  unsigned selectors = 0;
  std::string_view unknown;  // a name without a value, as sub-resources have, that nobody knows
};

// AWS does not know "events", so the URL of an object may have it like any other parameter.
static Result<Asked> read_query(Call& call) {
  Asked asked;
  for (const auto& [name, value] : call.query) {
    auto selector = std::find_if(std::begin(kSelectors), std::end(kSelectors),
                                 [&name](const auto& known) { return known.first == name; });
    if (selector != std::end(kSelectors)) {
      asked.selectors |= selector->second;
    } else if (is_subresource(name) && (call.key.empty() || name != "events")) {
      if (!asked.subresource.empty() && asked.subresource != name) {
        std::string both = std::string(asked.subresource) + ", " + name;
        return call.bad_argument("Conflicting query string parameters: " + both, "ResourceType",
                                 std::string(asked.subresource));
      }
      asked.subresource = name;
    } else if (value.empty() && !is_plain(name)) {
      asked.unknown = name;
    }
  }
  return asked;
}

static std::unexpected<Error> refuse_selector(Call& call, unsigned wrong, std::string operation) {
  if (wrong & kVersionId)
    return call.bad_argument("This operation does not accept a version-id.", "versionId",
                             *call.param("versionId"));
  for (const auto& [name, selector] : kSelectors)
    if (wrong & selector)
      return call.bad_argument(
          operation + " does not accept the query parameter " + std::string(name) + ".",
          std::string(name), *call.param(name));
  return s3_error(S3Code::kInvalidRequest);
}

static Result<Route> match(Call& call, std::span<const Route> routes, const Asked& asked) {
  const Route* near = nullptr;  // all but the selectors are right
  bool other_method = false;
  for (const Route& route : routes) {
    if (route.subresource != asked.subresource) continue;
    if (route.method != call.http.method) {
      other_method = true;
      continue;
    }
    bool needed = (asked.selectors & route.needs) == route.needs;
    if (needed && (asked.selectors & ~(route.needs | route.takes)) == 0) return route;
    if (!near || needed) near = &route;
  }
  if (near) {
    unsigned wrong = asked.selectors & ~(near->needs | near->takes);
    return refuse_selector(call, wrong ? wrong : asked.selectors, std::string(near->operation));
  }
  if (other_method) return s3_error(S3Code::kMethodNotAllowed);
  return call.bad_argument("This resource does not support the requested sub-resource.",
                           "ResourceType", std::string(asked.subresource));
}

// The routes of a bucket's settings share their names; the right tells them apart.
std::string operation_name(const Route& route) {
  if (!route.operation.ends_with("BucketSetting")) return std::string(route.operation);
  std::string name(route.action->name.substr(std::string_view("s3:").size()));
  if (route.method == "DELETE" && name.starts_with("Put")) name.replace(0, 3, "Delete");
  return name;
}

static constexpr Route kSettingMethods[] = {
    {"GetBucketSetting", "GET", "", 0, 0, get_bucket_setting},
    {"PutBucketSetting", "PUT", "", 0, 0, put_bucket_setting},
    {"DeleteBucketSetting", "DELETE", "", 0, 0, delete_bucket_setting},
};

// Not every setting has all three: only what has a right can be done.
static Result<Route> match_setting(const Call& call, const BucketSetting& setting) {
  for (Route route : kSettingMethods) {
    if (route.method != call.http.method) continue;
    route.subresource = setting.name;
    route.rights = rights_of(std::string(route.method).append(" ?").append(setting.name));
    if (!route.rights.empty()) return route;
  }
  return s3_error(S3Code::kMethodNotAllowed);
}

// By what AWS calls it: a PUT with a source is another operation.
static std::span<const Right> rights_for(const Call& call, const Route& route) {
  const bool copies = call.header("x-amz-copy-source").has_value();
  if (copies && route.handler == put_object) return rights_of("CopyObject");
  if (copies && route.handler == upload_part) return rights_of("UploadPartCopy");
  return rights_of(route.operation);
}

static Result<Route> look_up(Call& call) {
  const std::string& method = call.http.method;
  const bool has_default_cors = !call.gateway.settings().cors_origins.empty();
  if (method == "OPTIONS" && (!call.bucket_name.empty() || has_default_cors)) return kPreflight;
  TRY(Asked asked, read_query(call));
  // Reads may have unknown parameters, as on AWS (clients add them to bypass caches). A write with
  // one must not be taken for another operation.
  bool reads = method == "GET" || method == "HEAD";
  if (!asked.unknown.empty() && !reads)
    return s3_error(S3Code::kNotImplemented,
                    "Unknown sub-resource: " + std::string(asked.unknown) + ".");
  if (!call.key.empty()) return match(call, kObjectRoutes, asked);
  if (call.bucket_name.empty()) return match(call, kServiceRoutes, asked);
  const BucketSetting* setting = find_bucket_setting(asked.subresource);
  if (setting && asked.selectors == 0) return match_setting(call, *setting);
  return match(call, kBucketRoutes, asked);
}

static bool is_archive(const Call& call) {
  const auto extract = call.header("x-amz-meta-snowball-auto-extract");
  return extract && lower(*extract) == "true" && !call.header("x-amz-copy-source") &&
         call.gateway.settings().extract_archive;
}

Result<Route> find_route(Call& call) {
  TRY(Route route, look_up(call));
  if (route.rights.empty()) route.rights = rights_for(call, route);
  if (!route.rights.empty()) route.action = route.rights.front().action;
  if (route.handler == put_object && is_archive(call))
    route.operation = "PutObjectExtract", route.handler = put_archive;
  return route;
}

}  // namespace covey
