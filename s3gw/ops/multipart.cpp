// CreateMultipartUpload, UploadPart, UploadPartCopy, CompleteMultipartUpload, AbortMultipartUpload.
#include "base/core/limits.h"
#include "s3gw/auth/checksum_headers.h"
#include "s3gw/ops/acl.h"
#include "s3gw/ops/deeds.h"
#include "s3gw/ops/encryption.h"
#include "s3gw/ops/fields.h"
#include "s3gw/ops/lifecycle.h"
#include "s3gw/ops/reply.h"
#include "s3gw/ops/text.h"
#include "s3gw/xml/shape.h"
#include "store/objects/model/refusal.h"

namespace covey {

// ---- CreateMultipartUpload

// x-amz-checksum-type: true for FULL_OBJECT.
static Result<std::optional<bool>> read_checksum_type(const Call& call) {
  std::string type = call.header_or_empty("x-amz-checksum-type");
  if (type.empty()) return std::optional<bool>();
  if (type == type_of(true)) return std::optional<bool>(true);
  if (type == type_of(false)) return std::optional<bool>(false);
  return s3_error(S3Code::kInvalidRequest, "Value for x-amz-checksum-type header is invalid.");
}

static Status read_checksum_plan(const Call& call, CreateUploadRequest& request) {
  std::string name = call.header_or_empty("x-amz-checksum-algorithm");
  TRY(std::optional<bool> full_object, read_checksum_type(call));
  if (name.empty()) {
    if (!full_object) return {};
    return s3_error(S3Code::kInvalidRequest,
                    "The x-amz-checksum-type header can only be used with the "
                    "x-amz-checksum-algorithm header.");
  }
  TRY(const ChecksumAlgorithm* algorithm, read_checksum_algorithm(name));
  request.checksum_algorithm = algorithm->name;
  request.checksum_full_object = full_object.value_or(!algorithm->composite);
  if (request.checksum_full_object ? algorithm->full_object : algorithm->composite) return {};
  return s3_error(S3Code::kInvalidRequest, "The " +
                                               std::string(type_of(request.checksum_full_object)) +
                                               " checksum type cannot be used with the " +
                                               lower(algorithm->name) + " checksum algorithm.");
}

ReplyTask create_multipart_upload(Call& call) {
  CreateUploadRequest request;
  request.bucket = call.bucket;
  request.key = call.key;
  request.initiator = maker(call);
  CO_TRY(request.attributes, read_attributes(call));
  CO_TRY(request.client_key, read_client_key(call));
  CO_TRY_STATUS(read_checksum_plan(call, request));
  CreateUploadRequest sent = request;
  CO_TRY(UploadInfo made, co_await call.store().uploads().create(std::move(sent), call.soon()));
  XmlWriter xml("InitiateMultipartUploadResult");
  xml.element("Bucket", call.bucket_name);
  xml.element("Key", call.key);
  xml.raw_element("UploadId", made.id.hex());
  HttpResponse reply = xml_reply(xml.take());
  if (!request.checksum_algorithm.empty()) {
    reply.set("x-amz-checksum-algorithm", request.checksum_algorithm);
    reply.set("x-amz-checksum-type", std::string(type_of(request.checksum_full_object)));
  }
  set_encryption_headers(call, made.attributes.encryption, reply);
  set_abort_headers(call, made.started, reply);
  co_return reply;
}

// ---- UploadPart, UploadPartCopy

// bytes=first-last, both given: AWS is stricter here than with Range.
static Result<std::optional<RangeSpec>> read_copy_range(Call& call) {
  auto header = call.header("x-amz-copy-source-range");
  if (!header) return std::optional<RangeSpec>();
  auto range = read_range(*header);
  if (range && range->first && range->last) return range;
  return call.bad_argument(
      "The x-amz-copy-source-range value must be of the form bytes=first-last "
      "where first and last are the zero-based offsets of the first and last "
      "bytes to copy",
      "x-amz-copy-source-range", std::string(*header));
}

static ReplyTask upload_part_copy(Call& call, UploadPartRequest to) {
  CO_TRY(CopySource source, read_copy_source(call));
  CopyPartRequest request;
  CO_TRY(request.source_bucket, co_await open_source(call, source));
  ObjectDeed taken;
  taken.bucket = request.source_bucket, taken.key = source.key;
  taken.version_id = source.version.value_or("");
  taken.copy = call.bucket_name + "/" + call.key;
  request.to = std::move(to);
  request.source_key = std::move(source.key);
  request.source_version = source.version;
  request.source_conditions = read_conditions(call, "x-amz-copy-source-");
  CO_TRY(request.source_client_key, read_client_key(call, "x-amz-copy-source-"));
  CO_TRY(request.range, read_copy_range(call));
  auto copied = co_await call.store().uploads().copy_part(std::move(request), call.long_after());
  if (!copied) {
    if (copied.is(ErrorCode::kInvalidRange))
      co_return s3_error(S3Code::kInvalidRange,
                         "The requested range is not valid for the source object.");
    co_return std::unexpected<Error>(std::move(copied).error());
  }
  taken.bytes = copied->size;
  tell_deed(call, std::move(taken));
  XmlWriter xml("CopyPartResult");
  xml.element("ETag", quoted_etag(copied->etag));
  xml.raw_element("LastModified", iso8601(copied->modified));
  write_checksum(xml, copied->checksum, false);
  HttpResponse reply = xml_reply(xml.take());
  set_encryption_headers(call, copied->encryption, reply);
  if (source.version) reply.set("x-amz-copy-source-version-id", *source.version);
  co_return reply;
}

// A part's checksum is of the upload's algorithm, or of any when the upload named none.
static Status check_part_algorithm(const Call& call, const UploadInfo& upload) {
  TRY(SentChecksum sent, read_body_checksum(call.http));
  if (!sent.algorithm || upload.checksum_algorithm.empty() ||
      sent.algorithm->name == upload.checksum_algorithm)
    return {};
  return s3_error(S3Code::kInvalidRequest,
                  "Checksum Type mismatch occurred, expected checksum Type: " +
                      lower(upload.checksum_algorithm) +
                      ", actual checksum Type: " + lower(sent.algorithm->name));
}

ReplyTask upload_part(Call& call) {
  UploadPartRequest request;
  request.bucket = call.bucket;
  request.key = call.key;
  CO_TRY(request.number, read_part_number(call));
  if (request.number == 0)
    co_return s3_error(S3Code::kInvalidArgument,
                       "This operation requires the partNumber query parameter.");
  CO_TRY(request.upload, read_upload_id(call));
  CO_TRY(request.client_key, read_client_key(call));
  if (call.header("x-amz-copy-source"))
    co_return co_await upload_part_copy(call, std::move(request));
  CO_TRY(UploadInfo upload,
         co_await call.store().uploads().find(call.bucket, call.key, request.upload, call.soon()));
  request.encryption = upload.attributes.encryption;
  CO_TRY_STATUS(check_part_algorithm(call, upload));
  ChecksumPlan plan{upload.checksum_algorithm};
  if (plan.algorithm.empty()) plan = {std::string(kDefaultChecksum), true};
  CO_TRY(auto body, open_body(call.http, call.who, std::move(plan), call.gateway.hashing()));
  if (body->declared_bytes() > static_cast<int64_t>(kPutBytesMax))
    co_return s3_error(S3Code::kEntityTooLarge);
  CO_TRY(PartInfo part,
         co_await call.store().uploads().put_part(std::move(request), *body, call.long_after()));
  HttpResponse reply = empty_reply(200);
  reply.set("ETag", quoted_etag(part.etag));
  set_checksum_header(reply, part.checksum);
  set_encryption_headers(call, part.encryption, reply);
  co_return reply;
}

// ---- CompleteMultipartUpload

static Result<CompletePart> read_part(Call& call, const XmlNode& node) {
  CompletePart part;
  auto number = parse_number(node.value("PartNumber"));
  if (!number || !node.child("ETag"))
    return malformed_xml("Each Part must contain a numeric PartNumber and an ETag.");
  if (*number < 1 || *number > kPartNumberMax)
    return call.bad_argument("PartNumber must be >= 1 and <= 10000", "partNumber",
                             std::string(node.value("PartNumber")));
  part.number = static_cast<uint32_t>(*number);
  part.etag = unquote_etag(node.value("ETag"));
  for (const XmlNode& child : node.children) {
    if (!child.name.starts_with("Checksum")) continue;
    std::string algorithm = child.name.substr(8);
    if (!find_checksum_algorithm(algorithm))
      return malformed_xml(child.name + " is not a supported checksum.");
    part.checksum = {algorithm, std::string(trim_space(child.text)), true};
  }
  return part;
}

static Result<std::vector<CompletePart>> read_parts(Call& call, std::string_view body) {
  if (body.empty()) return malformed_xml("The body must be a CompleteMultipartUpload document.");
  TRY(XmlNode root, parse_xml(body));
  TRY_STATUS(check_shape(root, "CompleteMultipartUpload(*)"));
  std::vector<CompletePart> parts;
  for (const XmlNode& node : root.children) {
    if (node.name != "Part") continue;
    if (parts.size() == kPartNumberMax)
      return malformed_xml(
          "CompleteMultipartUpload must not contain more than 10000 Part elements.");
    TRY(CompletePart part, read_part(call, node));
    parts.push_back(std::move(part));
  }
  if (parts.empty())
    return malformed_xml("CompleteMultipartUpload must contain at least one Part.");
  return parts;
}

static std::string location_of(const Call& call) {
  std::string url = call.http.tls ? "https://" : "http://";
  url += call.header_or_empty("host");
  return url + call.path;
}

// Names the part that does not fit.
static std::unexpected<Error> refuse_complete(Call& call, Error error) {
  auto say = [&call](const char* name, std::string value) {
    call.error_elements.emplace_back(name, std::move(value));
  };
  bool small = error.code == ErrorCode::kEntityTooSmall;
  auto part = refused_part(error);
  if (error.code == ErrorCode::kInvalidPartOrder || (part && !small))
    say("UploadId", *call.param("uploadId"));
  if (part && small) say("ProposedSize", std::to_string(part->size_bytes));
  if (part && small) say("MinSizeAllowed", std::to_string(kPartBytesMin));
  if (part) say("PartNumber", std::to_string(part->number));
  if (part) say("ETag", part->etag);
  return std::unexpected<Error>(std::move(error));
}

ReplyTask complete_multipart_upload(Call& call) {
  CompleteRequest request;
  request.bucket = call.bucket;
  request.key = call.key;
  CO_TRY(request.upload, read_upload_id(call));
  CO_TRY(request.client_key, read_client_key(call));
  // x-amz-checksum-* here is of the whole object, not of this document.
  HttpRequest& http = call.http;
  CO_TRY(SentChecksum sent, read_object_checksum(http));
  if (sent.algorithm)
    request.object_checksum = {std::string(sent.algorithm->name), std::move(sent.value), true};
  CO_TRY(request.full_object, read_checksum_type(call));
  std::erase_if(http.headers, [](const auto& h) { return h.first.starts_with("x-amz-checksum-"); });
  CO_TRY(std::string body,
         co_await read_small_body(http, call.who, kXmlBodyBytesMax, call.runtime().cpu));
  CO_TRY(request.parts, read_parts(call, body));
  request.conditions = read_write_conditions(call);
  if (auto size = call.header("x-amz-mp-object-size")) {
    request.object_size = parse_number(*size);
    if (!request.object_size)
      co_return s3_error(
          S3Code::kInvalidRequest,
          "Value for x-amz-mp-object-size header is invalid: '" + std::string(*size) + "'");
  }
  auto made = co_await call.store().uploads().complete(std::move(request), call.long_after());
  if (!made) co_return refuse_complete(call, std::move(made).error());
  XmlWriter xml("CompleteMultipartUploadResult");
  xml.element("Location", location_of(call));
  xml.element("Bucket", call.bucket_name);
  xml.element("Key", call.key);
  xml.element("ETag", quoted_etag(made->etag));
  write_checksum(xml, made->checksum, true);
  HttpResponse reply = xml_reply(xml.take());
  set_made_version(reply, *made);
  set_encryption_headers(call, made->encryption, reply);
  set_expiration_header(call, *made, reply);
  co_return reply;
}

ReplyTask abort_multipart_upload(Call& call) {
  CO_TRY(UploadId id, read_upload_id(call));
  CO_TRY_STATUS(co_await call.store().uploads().abort(call.bucket, call.key, id, call.soon()));
  co_return empty_reply(204);
}

}  // namespace covey
