#include "store/objects/uploads.h"

#include <algorithm>

#include "store/objects/bodies/body_writer.h"
#include "store/objects/buckets/bucket_rows.h"
#include "store/objects/copies/object_copier.h"
#include "store/objects/encryption/object_encryption.h"
#include "store/objects/heads/locks.h"
#include "store/objects/listing/listing.h"
#include "store/objects/model/refusal.h"
#include "store/objects/quotas/admission.h"
#include "store/objects/tables/tables.h"
#include "store/objects/uploads/upload_completion.h"
#include "store/objects/uploads/upload_rows.h"

namespace covey {

Task<Result<UploadInfo>> Uploads::create(CreateUploadRequest request, TimePoint deadline) {
  CO_TRY(OpenBucket at, co_await rows_.writable(request.bucket, deadline));
  UploadId id = runtime_.rng.id<UploadId>();
  rows::UploadMutation want;
  want.set_create(true);
  rows::UploadRow& row = *want.mutable_row();
  row.set_id(std::string(id.view()));
  row.set_key(request.key);
  row.set_initiator(request.initiator);
  row.set_started_ms(runtime_.clock.wall_now().ms);
  row.set_checksum_algorithm(request.checksum_algorithm);
  row.set_checksum_full_object(request.checksum_full_object);
  rows::AttributesMessage& to = *row.mutable_attributes();
  to.set_owner(request.attributes.owner);
  if (request.attributes.storage_class != "STANDARD")
    to.set_storage_class(request.attributes.storage_class);
  for (const auto& [name, value] : request.attributes.headers)
    (*to.mutable_headers())[name] = value;
  for (const auto& [name, value] : request.attributes.user_metadata)
    (*to.mutable_user_metadata())[name] = value;
  for (const auto& [name, value] : request.attributes.tags) (*to.mutable_tags())[name] = value;
  to.set_acl(request.attributes.acl);
  if (!request.attributes.lock.empty()) {
    CO_TRY_STATUS(co_await need_lock(rows_, at, deadline));
    *to.mutable_lock() = to_message(request.attributes.lock);
  }
  CO_TRY(Encryption encryption, co_await encryption_.of_new(at, request.attributes.encryption,
                                                            request.client_key, deadline));
  if (encryption.kind != Encryption::Kind::kNone) *to.mutable_encryption() = to_message(encryption);
  UploadInfo made = upload_info(row);
  BucketRows::BodyOf body = [want = std::move(want)](const BucketState&) {
    return encode_mutation(true, want);
  };
  CO_TRY(std::string reply, co_await rows_.mutate(at, upload_key(at->space, request.key, id),
                                                  std::move(body), deadline));
  co_return made;
}

Task<Result<UploadInfo>> Uploads::find(OpenBucket bucket, std::string key, UploadId id,
                                       TimePoint deadline) {
  CO_TRY(UploadAt upload,
         co_await upload_rows_.find(std::move(bucket), std::move(key), id, true, deadline));
  co_return upload_info(upload.row);
}

Task<Result<PartInfo>> Uploads::put_part(UploadPartRequest request, BodySource& body,
                                         TimePoint deadline) {
  UploadAt upload;
  if (request.encryption) {
    CO_TRY(upload.at, co_await rows_.writable(request.bucket, deadline));
    upload.row.set_key(request.key);
    upload.row.set_id(std::string(request.upload.view()));
  } else {
    CO_TRY(upload,
           co_await upload_rows_.find(request.bucket, request.key, request.upload, true, deadline));
    request.encryption = from_message(upload.row.attributes().encryption());
  }
  CO_TRY_STATUS(of_upload(check_client_key(*request.encryption, request.client_key)));
  if (admission_.limited(upload.at)) {  // an object of this part alone would have to fit
    const auto least = static_cast<uint64_t>(std::max<int64_t>(0, body.declared_bytes()));
    CO_TRY(QuotaShare fits, co_await admission_.admit(upload.at, request.key, least, deadline));
  }
  VersionId version = runtime_.rng.id<VersionId>();
  CO_TRY(
      StoredBody stored,
      co_await bodies_.store(upload.at, request.key, version, request.number,
                             sealed_by(*request.encryption, request.client_key), body, deadline));
  rows::PartRow row = part_row(request.number, version, std::move(stored));
  row.mutable_part()->set_modified_ms(runtime_.clock.wall_now().ms);
  CO_TRY_STATUS(co_await upload_rows_.write_part(upload, row, deadline));
  PartInfo made = part_info(row.part());
  made.encryption = std::move(*request.encryption);
  co_return made;
}

Task<Result<PartInfo>> Uploads::copy_part(CopyPartRequest request, TimePoint deadline) {
  return copier_.copy_part(std::move(request), deadline);
}

Task<Result<ObjectInfo>> Uploads::complete(CompleteRequest request, TimePoint deadline) {
  return completion_.complete(std::move(request), deadline);
}

Task<Result<ListUploadsResult>> Uploads::list(ListUploadsRequest request, TimePoint deadline) {
  return list_uploads(rows_, std::move(request), deadline);
}

Task<Result<std::vector<PartInfo>>> Uploads::parts(OpenBucket bucket, std::string key, UploadId id,
                                                   uint32_t after, size_t limit,
                                                   TimePoint deadline) {
  CO_TRY(UploadAt upload, co_await upload_rows_.find(std::move(bucket), key, id, true, deadline));
  CO_TRY(std::vector<rows::PartRow> rows,
         co_await upload_rows_.parts(upload.at, key, id, after, limit, deadline));
  std::vector<PartInfo> parts;
  for (const rows::PartRow& row : rows) parts.push_back(part_info(row.part()));
  co_return parts;
}

Task<Status> Uploads::abort(OpenBucket bucket, std::string key, UploadId id, TimePoint deadline) {
  CO_TRY(UploadAt upload,
         co_await upload_rows_.find(std::move(bucket), std::move(key), id, false, deadline));
  if (upload.row.state() == rows::UploadRow::COMPLETED)
    co_return fail(ErrorCode::kNoSuchUpload,
                   "the multipart upload has already been completed or aborted");
  if (upload.row.state() == rows::UploadRow::ABORTED)
    co_return fail(ErrorCode::kNoSuchUpload,
                   "the multipart upload has already been completed or aborted");
  if (upload.row.state() == rows::UploadRow::COMPLETING) {
    co_return fail(ErrorCode::kConflict, "the multipart upload is being completed");
  }
  rows::UploadRow row = upload.row;
  row.set_state(rows::UploadRow::ABORTED);
  row.set_ended_ms(runtime_.clock.wall_now().ms);
  std::vector<rows::UploadRow::State> expect;
  expect.push_back(rows::UploadRow::OPEN);
  std::string any;
  Status set =
      co_await upload_rows_.set(upload.at, std::move(row), std::move(expect), any, deadline);
  if (set.is(ErrorCode::kPreconditionFailed))
    co_return fail(ErrorCode::kNoSuchUpload,
                   "the multipart upload has already been completed or aborted");
  co_return set;
}

}  // namespace covey
