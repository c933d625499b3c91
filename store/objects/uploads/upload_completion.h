// UploadCompletion: CompleteMultipartUpload. The head is written at most once, however many
// requests complete the upload at once, and wherever one of them breaks off.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/async/runtime.h"
#include "proto/rows.pb.h"
#include "store/objects/model/requests.h"
#include "store/objects/quotas/quotas.h"
#include "store/register/registers.h"

namespace covey {

class Admission;
class BucketRows;
class Heads;
class UploadRows;
struct UploadAt;

class UploadCompletion {
 public:
  // Everything outlives it.
  UploadCompletion(Runtime runtime, BucketRows& rows, Heads& heads, Admission& admission,
                   UploadRows& uploads)
      : runtime_(runtime), rows_(rows), heads_(heads), admission_(admission), uploads_(uploads) {}

  // As Uploads::complete.
  Task<Result<ObjectInfo>> complete(CompleteRequest request, TimePoint deadline);

 private:
  struct Assembled {
    rows::HeadRow head;
    std::vector<Attachment> chunks;
    std::vector<Attachment> with_claim;  // the only chunk, if it is not stored yet
    uint32_t epoch = 0;                  // of the layout under which they were put
    QuotaShare share;
  };
  Task<Result<Assembled>> assemble(UploadAt& upload, const std::vector<rows::PartRow>& stored,
                                   const CompleteRequest& request, TimePoint deadline);
  Task<Status> claim(UploadAt& upload, rows::UploadRow::State from,
                     std::vector<Attachment> attachments, TimePoint deadline);
  Task<Result<ObjectInfo>> finish(UploadAt& upload, Conditions conditions, bool first,
                                  TimePoint deadline);
  Task<Result<ObjectInfo>> completed(UploadAt& upload, rows::HeadRow head, TimePoint deadline);
  Task<Status> end(UploadAt& upload, rows::UploadRow::State state, TimePoint deadline);
  // What stands at an upload's key.
  struct HeadNow {
    std::optional<rows::HeadRow> row;
    Rank rank;
  };
  Task<Result<HeadNow>> current_head(OpenBucket& at, std::string key, TimePoint deadline);
  static void remember_before(rows::UploadRow& upload, const HeadNow& now);

  Runtime runtime_;
  BucketRows& rows_;
  Heads& heads_;
  Admission& admission_;
  UploadRows& uploads_;
};

}  // namespace covey
