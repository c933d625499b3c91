#include "s3gw/ops/reply.h"

#include "s3gw/http/header_text.h"
#include "s3gw/http/response.h"
#include "s3gw/ops/encoded_words.h"
#include "s3gw/ops/error_document.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/text.h"
#include "store/objects/model/checksum.h"
#include "store/objects/model/refusal.h"

namespace covey {

HttpResponse empty_reply(int status) {
  HttpResponse reply;
  constexpr size_t kUsualHeaders = 16;
  reply.status = status;
  reply.headers.reserve(kUsualHeaders);
  return reply;
}

HttpResponse xml_reply(std::string document) {
  HttpResponse reply;
  reply.set("Content-Type", "application/xml");
  reply.body = Blob::own(std::move(document));
  return reply;
}

// What an error is about: what was addressed, or the source of a copy.
static CopySource subject_of(Call& call, const Error& error) {
  if (error.detail == kCopySource)
    if (auto source = read_copy_source(call)) return *source;
  CopySource addressed{call.bucket_name, call.key, std::nullopt};
  if (auto* version = call.param("versionId")) addressed.version = *version;
  return addressed;
}

static bool names_bucket(const CopySource& subject, S3Code code) {
  switch (code) {
    case S3Code::kNoSuchBucket:
    case S3Code::kBucketNotEmpty:
    case S3Code::kBucketAlreadyExists:
    case S3Code::kBucketAlreadyOwnedByYou:
    case S3Code::kInvalidBucketName: return true;
    default: return describe(code).status == 404 && subject.key.empty();
  }
}

static void write_error_elements(ErrorDocument& document, Call& call, const Error& error,
                                 S3Code code) {
  for (const auto& [name, value] : call.error_elements) document.element(name, value);
  CopySource subject = subject_of(call, error);
  if (names_bucket(subject, code)) document.element("BucketName", subject.bucket);
  if (code == S3Code::kNoSuchKey || code == S3Code::kNoSuchVersion)
    document.element("Key", subject.key);
  if (code == S3Code::kNoSuchVersion && subject.version)
    document.element("VersionId", *subject.version);
  if (code == S3Code::kNoSuchUpload)
    if (auto* upload = call.param("uploadId")) document.element("UploadId", *upload);
  if (error.code == ErrorCode::kPreconditionFailed && !error.detail.empty())
    document.element("Condition", error.detail);
  if (code == S3Code::kMethodNotAllowed) document.element("Method", call.http.method);
  // Clients that signed for another region sign again for this one.
  if (code == S3Code::kAuthorizationHeaderMalformed)
    document.element("Region", call.gateway.settings().region);
}

HttpResponse error_reply(Call& call, const Error& error) {
  S3Code answer = answer_of(error, is_conditional(call));
  int status = describe(answer).status;
  HttpResponse reply = empty_reply(status);
  for (auto& [name, value] : call.error_headers) reply.set(name, value);
  if (auto marker = met_marker(error)) {
    reply.set("x-amz-delete-marker", "true");
    set_version(reply, marker->version_id);
    reply.set("Last-Modified", http_date({marker->modified_ms}));
  }
  if (status == 503) reply.set("Retry-After", "1");
  if (status == 304) return reply;
  reply.set("Content-Type", "application/xml");
  if (call.head()) {
    // No body could tell it. A client that signed for another region signs again for this one.
    if (!call.bucket_name.empty() && answer != S3Code::kNoSuchBucket)
      reply.set("x-amz-bucket-region", call.gateway.settings().region);
    reply.content_length = 0;
    return reply;
  }
  ErrorDocument document(answer, client_message(error, answer));
  write_error_elements(document, call, error, answer);
  document.element("Resource", call.path);
  reply.body = Blob::own(document.take(call.request_id));
  return reply;
}

std::string quoted_etag(std::string_view etag) {
  std::string out;
  out.reserve(etag.size() + 2);
  out.push_back('"');
  out.append(etag);
  out.push_back('"');
  return out;
}

// The store keeps these names in lower case.
static std::string_view shown_name(std::string_view stored) {
  static constexpr std::pair<std::string_view, std::string_view> kNames[] = {
      {"content-type", "Content-Type"},
      {"cache-control", "Cache-Control"},
      {"content-disposition", "Content-Disposition"},
      {"content-encoding", "Content-Encoding"},
      {"content-language", "Content-Language"},
      {"expires", "Expires"},
  };
  for (auto& [from, to] : kNames)
    if (from == stored) return to;
  return stored;
}

// What cannot be a header is counted, as AWS does.
static void set_metadata_headers(HttpResponse& reply, const ObjectInfo& info) {
  size_t missing = 0;
  for (const auto& [name, value] : info.user_metadata) {
    if (is_header_name(name)) {
      reply.set("x-amz-meta-" + name, encoded_words(value));
    } else {
      ++missing;
    }
  }
  if (missing > 0) reply.set("x-amz-missing-meta", std::to_string(missing));
}

void set_version(HttpResponse& reply, const std::string& version_id) {
  if (!version_id.empty()) reply.set("x-amz-version-id", version_id);
}

void set_made_version(HttpResponse& reply, const ObjectInfo& made) {
  if (made.version_id != "null") set_version(reply, made.version_id);
}

void set_object_headers(HttpResponse& reply, const ObjectInfo& info) {
  reply.set("ETag", quoted_etag(info.etag));
  reply.set("Last-Modified", http_date(info.modified));
  reply.set("Accept-Ranges", "bytes");
  if (!info.headers.contains("content-type")) reply.set("Content-Type", "binary/octet-stream");
  for (auto& [name, value] : info.headers) reply.set(std::string(shown_name(name)), value);
  set_metadata_headers(reply, info);
  if (info.storage_class != "STANDARD" && !info.storage_class.empty())
    reply.set("x-amz-storage-class", info.storage_class);
  if (!info.tags.empty()) reply.set("x-amz-tagging-count", std::to_string(info.tags.size()));
  if (info.lock.mode != Retention::kNone) {
    reply.set("x-amz-object-lock-mode", std::string(retention_name(info.lock.mode)));
    reply.set("x-amz-object-lock-retain-until-date", iso8601(info.lock.until));
  }
  if (info.lock.legal_hold)
    reply.set("x-amz-object-lock-legal-hold", *info.lock.legal_hold ? "ON" : "OFF");
}

std::string_view type_of(bool full_object) { return full_object ? "FULL_OBJECT" : "COMPOSITE"; }

void set_checksum_header(HttpResponse& reply, const Checksum& checksum) {
  if (auto* algorithm = find_checksum_algorithm(checksum.algorithm))
    reply.set(std::string(algorithm->header), checksum.value);
}

void set_checksum_headers(HttpResponse& reply, const Checksum& checksum) {
  if (checksum.value.empty()) return;
  set_checksum_header(reply, checksum);
  reply.set("x-amz-checksum-type", std::string(type_of(checksum.full_object)));
}

void write_checksum(XmlWriter& xml, const Checksum& checksum, bool type) {
  if (checksum.algorithm.empty() || checksum.value.empty()) return;
  xml.element("Checksum" + checksum.algorithm, checksum.value);
  if (type) xml.element("ChecksumType", type_of(checksum.full_object));
}

const std::string& OwnerWriter::display_name(const std::string& user_id) {
  auto it = names_.find(user_id);
  if (it == names_.end())
    it = names_.emplace(user_id, users_.display_name(user_id).value_or(user_id)).first;
  return it->second;
}

void OwnerWriter::write(XmlWriter& xml, std::string_view element, const std::string& user_id) {
  xml.open(element);
  xml.element("ID", user_id);
  xml.element("DisplayName", display_name(user_id));
  xml.close(element);
}

}  // namespace covey
