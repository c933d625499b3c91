// UploadRows: the rows of multipart uploads and of their parts.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "proto/rows.pb.h"
#include "store/objects/bodies/body_writer.h"
#include "store/objects/model/requests.h"

namespace covey {

class BucketRows;

UploadInfo upload_info(const rows::UploadRow& row);
// Open, or being completed.
bool in_progress(const rows::UploadRow& row);
// Errors: kNoSuchUpload.
Status check_not_of_link(const rows::UploadRow& row);
PartInfo part_info(const rows::ManifestPart& part);
// The row of a part whose body is stored; its time is the caller's to set.
rows::PartRow part_row(uint32_t number, VersionId version, StoredBody stored);

struct UploadAt {
  OpenBucket at;
  rows::UploadRow row;
};

class UploadRows {
 public:
  // `rows` outlives it.
  explicit UploadRows(BucketRows& rows) : rows_(rows) {}

  // Errors: kNoSuchUpload.
  Task<Result<UploadAt>> find(OpenBucket bucket, std::string key, UploadId id, bool must_be_open,
                              TimePoint deadline);
  // When it is in one of the states and, unless `claim` is empty, under that claim. Errors:
  // kPreconditionFailed.
  Task<Status> set(OpenBucket& at, rows::UploadRow row, std::vector<rows::UploadRow::State> expect,
                   std::string claim, TimePoint deadline, std::vector<Attachment> attachments = {});
  // Those with numbers above `after`.
  Task<Result<std::vector<rows::PartRow>>> parts(OpenBucket& at, std::string key, UploadId id,
                                                 uint32_t after, size_t limit, TimePoint deadline);
  Task<Status> write_part(UploadAt& upload, rows::PartRow row, TimePoint deadline);

 private:
  BucketRows& rows_;
};

}  // namespace covey
