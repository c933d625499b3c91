#include "features/import/source/old_counts.h"

#include <algorithm>

#include "features/import/source/minio_json.h"
#include "features/import/source/old_errors.h"
#include "remote/s3_uploads.h"
#include "s3gw/ops/text.h"

namespace covey {
namespace {

// Ceph counts each part of an open upload as an object. Nothing: not all parts could be counted.
Task<Result<std::optional<uint64_t>>> open_parts(S3Client& client, std::string bucket) {
  const Result<std::vector<UploadThere>> uploads = co_await uploads_there(client, bucket, "");
  if (!uploads) co_return old_failure(uploads.error());
  if (uploads->size() >= kUploadsLookedAtMax) co_return std::nullopt;
  uint64_t count = 0;
  for (const UploadThere& upload : *uploads) {
    const Result<PartsThere> parts = co_await parts_there(client, upload, 0);
    if (!parts && is_declined(parts.error())) co_return std::nullopt;
    if (!parts) co_return old_failure(parts.error());
    count += parts->size();
  }
  co_return count;
}

}  // namespace

Task<Result<nlohmann::json>> minio_usage(S3Client& client) {
  S3Call call;
  call.bucket = "minio";
  call.key = "admin/v3/datausageinfo";
  const Result<S3Reply> reply = co_await client.call(std::move(call));
  if (!reply && refusal_of(reply.error()).status == 0 && !reply.is(ErrorCode::kTooLarge))
    co_return old_failure(reply.error());
  const nlohmann::json all = parse_foreign(reply ? reply->body : "");
  co_return foreign_field(all, "bucketsUsageInfo");
}

uint64_t usage_number(const nlohmann::json& usage, const std::string& bucket, const char* name) {
  const nlohmann::json& number = foreign_field(foreign_field(usage, bucket), name);
  return number.is_number_unsigned() ? number.get<uint64_t>() : 0;
}

bool is_from_minio(const S3Reply& reply) { return reply.header("server").starts_with("MinIO"); }

Task<Result<OldCount>> count_old_bucket(S3Client& client, bool minio, std::string bucket) {
  S3Call call;
  call.method = "HEAD";
  call.bucket = bucket;
  const Result<S3Reply> head = co_await client.call(std::move(call));
  OldCount count;
  if (!head && is_declined(head.error())) co_return count;
  if (!head) co_return old_failure(head.error());
  if (const auto entries = parse_number(head->header("x-rgw-object-count"))) {
    CO_TRY(const std::optional<uint64_t> parts, co_await open_parts(client, bucket));
    if (parts) count.objects = *entries - std::min(*entries, *parts);
  }
  if (!minio && !is_from_minio(*head)) co_return count;
  CO_TRY(const nlohmann::json usage, co_await minio_usage(client));
  count.keys = usage_number(usage, bucket, "objectsCount");
  co_return count;
}

}  // namespace covey
