// Uploads: multipart uploads, as S3 means them. An upload is a register in its key's partition,
// each part is one too. Beside the errors named here: those of ObjectStore.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/async/runtime.h"
#include "store/objects/model/requests.h"

namespace covey {

class Admission;
class BodyWriter;
class BucketRows;
class ObjectCopier;
class ObjectEncryption;
class UploadCompletion;
class UploadRows;

class Uploads {
 public:
  // Everything outlives it.
  Uploads(Runtime runtime, BucketRows& rows, UploadRows& upload_rows, ObjectEncryption& encryption,
          Admission& admission, BodyWriter& bodies, ObjectCopier& copier,
          UploadCompletion& completion)
      : runtime_(runtime),
        rows_(rows),
        upload_rows_(upload_rows),
        encryption_(encryption),
        admission_(admission),
        bodies_(bodies),
        copier_(copier),
        completion_(completion) {}

  Task<Result<UploadInfo>> create(CreateUploadRequest request, TimePoint deadline);
  Task<Result<UploadInfo>> find(OpenBucket bucket, std::string key, UploadId id,
                                TimePoint deadline);
  Task<Result<PartInfo>> put_part(UploadPartRequest request, BodySource& body, TimePoint deadline);
  Task<Result<PartInfo>> copy_part(CopyPartRequest request, TimePoint deadline);
  // A repeated Complete gets the same answer.
  Task<Result<ObjectInfo>> complete(CompleteRequest request, TimePoint deadline);
  Task<Status> abort(OpenBucket bucket, std::string key, UploadId id, TimePoint deadline);
  Task<Result<std::vector<PartInfo>>> parts(OpenBucket bucket, std::string key, UploadId id,
                                            uint32_t after, size_t limit, TimePoint deadline);
  Task<Result<ListUploadsResult>> list(ListUploadsRequest request, TimePoint deadline);

 private:
  Runtime runtime_;
  BucketRows& rows_;
  UploadRows& upload_rows_;
  ObjectEncryption& encryption_;
  Admission& admission_;
  BodyWriter& bodies_;
  ObjectCopier& copier_;
  UploadCompletion& completion_;
};

}  // namespace covey
