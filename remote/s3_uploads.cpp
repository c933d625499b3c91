#include "remote/s3_uploads.h"

#include <fmt/format.h>

#include "base/core/limits.h"
#include "remote/plain_listing.h"
#include "store/objects/model/digest.h"

namespace covey {
namespace {

constexpr size_t kPartPagesMax = 100;

}  // namespace

Task<Result<std::string>> begin_there(S3Client& client, S3Call call) {
  call.query.emplace_back("uploads", "");
  CO_TRY(const XmlNode made,
         co_await ask_document(client, std::move(call), "InitiateMultipartUploadResult"));
  std::string id(made.value("UploadId"));
  if (id.empty())
    co_return fail(ErrorCode::kUnavailable, "the remote store did not return an upload ID");
  co_return id;
}

S3Call upload_call(std::string method, const UploadThere& upload) {
  S3Call call;
  call.method = std::move(method), call.bucket = upload.bucket, call.key = upload.key;
  call.query.emplace_back("uploadId", upload.id);
  return call;
}

bool is_declined(const Error& error) {
  const int status = refusal_of(error).status;
  return status == 400 || status == 403 || status == 404 || status == 405 || status == 501;
}

Task<void> abort_there(S3Client& client, UploadThere upload) {
  (void)co_await client.call(upload_call("DELETE", upload));
}

Task<Result<PartsThere>> parts_there(S3Client& client, UploadThere upload, uint32_t after) {
  PartsThere parts;
  for (size_t page = 0; page < kPartPagesMax; ++page) {
    S3Call call = upload_call("GET", upload);
    if (after > 0) call.query.emplace_back("part-number-marker", std::to_string(after));
    CO_TRY(const XmlNode list, co_await ask_document(client, std::move(call), "ListPartsResult"));
    const uint32_t before = after;
    for (const XmlNode& part : list.children) {
      const uint64_t number = listed_number(part, "PartNumber");
      if (part.name != "Part" || number == 0 || number > kPartNumberMax) continue;
      parts[uint32_t(number)] = {listed_number(part, "Size"),
                                 std::string(without_quotes(part.value("ETag")))};
      after = std::max(after, uint32_t(number));
    }
    if (list.value("IsTruncated") != "true" || after == before) break;
  }
  co_return parts;
}

Task<Result<std::vector<UploadThere>>> uploads_there(S3Client& client, std::string bucket,
                                                     std::string prefix) {
  S3Call call;
  call.bucket = bucket;
  call.query.emplace_back("uploads", "");
  // No encoding is asked for. Ceph would encode without saying so, and others say so and do not.
  call.query.emplace_back("max-uploads", std::to_string(kUploadsLookedAtMax));
  if (!prefix.empty()) call.query.emplace_back("prefix", prefix);
  const Result<XmlNode> list =
      co_await ask_document(client, std::move(call), "ListMultipartUploadsResult");
  std::vector<UploadThere> uploads;
  if (!list && is_declined(list.error())) co_return uploads;
  if (!list) co_return std::unexpected(list.error());
  for (const XmlNode& upload : list->children) {
    if (upload.name != "Upload" || uploads.size() == kUploadsLookedAtMax) continue;
    UploadThere found{bucket, listed_key(*list, upload), std::string(upload.value("UploadId"))};
    if (!found.key.empty() && !found.id.empty()) uploads.push_back(std::move(found));
  }
  co_return uploads;
}

void set_body_with_md5(S3Call& call, std::string body) {
  call.headers.emplace_back("content-md5", base64_encode(digest(DigestKind::kMd5, body)));
  call.body = Blob::own(std::move(body));
}

Task<Status> complete_there(S3Client& client, UploadThere upload, PartsThere parts, size_t count) {
  XmlWriter xml("CompleteMultipartUpload");
  for (uint32_t number = 1; number <= count; ++number) {
    xml.open("Part");
    xml.element("PartNumber", uint64_t(number));
    xml.element("ETag", fmt::format("\"{}\"", parts[number].etag));
    xml.close("Part");
  }
  S3Call call = upload_call("POST", upload);
  call.headers.emplace_back("content-type", "application/xml");
  call.body = Blob::own(xml.take());
  CO_TRY_STATUS(co_await ask_document(client, std::move(call), "CompleteMultipartUploadResult"));
  co_return Status();
}

}  // namespace covey
