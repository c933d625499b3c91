#include "features/replication/carriers/plain_refusals.h"

#include <fmt/format.h>

#include "remote/s3_uploads.h"

namespace covey {
namespace {

// `upload` has no id.
Task<Status> try_upload(S3Client& client, UploadThere upload, S3Fields headers, StoreTrial& trial) {
  S3Call call;
  call.method = "POST", call.bucket = upload.bucket, call.key = upload.key;
  call.headers = std::move(headers);
  CO_TRY(upload.id, co_await begin_there(client, std::move(call)));
  const Result<S3Reply> aborted = co_await client.call(upload_call("DELETE", upload));
  if (aborted.is(ErrorCode::kDenied))
    trial.warning =
        "the access key is not allowed to abort multipart uploads, so incomplete uploads will "
        "remain at the destination: " +
        aborted.error().message;
  co_return Status();
}

bool is_unsupported(const Error& error) {
  return error.code == ErrorCode::kNotImplemented ||
         (error.code == ErrorCode::kInvalid && refusal_of(error).status == 400);
}

}  // namespace

Task<Result<StoreTrial>> try_store(S3Client& client, std::string bucket, std::string key) {
  StoreTrial trial;
  const UploadThere upload{bucket, key, {}};
  S3Fields all;
  for (const OptionalHeader& header : kOptionalHeaders)
    all.emplace_back(header.name, header.sample);
  const Status with_all = co_await try_upload(client, upload, all, trial);
  if (!with_all) {
    if (!is_declined(with_all.error())) co_return std::unexpected(with_all.error());
    CO_TRY_STATUS(co_await try_upload(client, upload, S3Fields(), trial));
    for (const OptionalHeader& header : kOptionalHeaders) {
      S3Fields one;
      one.emplace_back(header.name, header.sample);
      const Status taken = co_await try_upload(client, upload, std::move(one), trial);
      if (taken) continue;
      if (!is_declined(taken.error())) co_return std::unexpected(taken.error());
      if (is_unsupported(taken.error()))
        trial.refused.emplace_back(header.name);
      else
        trial.warning = fmt::format("objects with {} will fail to replicate: {}", header.what,
                                    taken.error().message);
    }
  }
  if (refuses(trial.refused, kTaggingHeader)) co_return trial;
  // Garage takes the header, and keeps no tags.
  S3Call ask;
  ask.bucket = std::move(bucket), ask.key = std::move(key);
  ask.query.emplace_back("tagging", "");
  const Result<S3Reply> tags = co_await client.call(std::move(ask));
  if (tags.is(ErrorCode::kNotImplemented)) trial.refused.emplace_back(kTaggingHeader);
  co_return trial;
}

}  // namespace covey
