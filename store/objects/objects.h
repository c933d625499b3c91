// ObjectStore: buckets, objects and uploads as S3 means them, over registers and blocks. The
// gateway (s3gw/ops) calls this and nothing below it. Every call is linearizable in a `strong`
// bucket; in an `available` one conditions on writes are refused (kNotImplemented). `deadline`
// bounds each call.
//
// Errors, beside those named: kNoSuchBucket, kUnavailable (503, nothing done), kUnknownOutcome
// (503, may have been done), kConflict (409), kOverloaded (503 SlowDown), kNoSpace (507), kCorrupt
// (500).
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "store/objects/buckets/buckets.h"
#include "store/objects/model/requests.h"
#include "store/objects/uploads.h"

namespace covey {

class ObjectStore {
 public:
  virtual ~ObjectStore() = default;

  virtual Buckets& buckets() = 0;
  virtual Uploads& uploads() = 0;
  // A client has sent a request, so background work yields.
  virtual void note_client() {}

  // Reads, hashes and stores the body, then writes the head. No lock is held meanwhile. A failed
  // condition is kPreconditionFailed (if_match on a missing key: kNoSuchKey).
  virtual Task<Result<ObjectInfo>> put(PutRequest request, BodySource& body,
                                       TimePoint deadline) = 0;
  // kNoSuchKey, kNoSuchVersion, kDeleteMarker (the requested version is a delete marker). If a
  // condition, the range or the part refuses the object, GetResult::refused says so.
  virtual Task<Result<GetResult>> get(GetRequest request, TimePoint deadline) = 0;
  virtual Task<Result<GetResult>> head(GetRequest request, TimePoint deadline) = 0;
  // kDenied: the version is locked. Succeeds if there is nothing to delete, unless a condition
  // demands an object. In a bucket with versions, a deletion without a version writes a delete
  // marker.
  virtual Task<Result<DeleteResult>> remove(DeleteRequest request, TimePoint deadline) = 0;
  virtual Task<Result<ObjectInfo>> copy(CopyRequest request, TimePoint deadline) = 0;
  virtual Task<Result<ObjectInfo>> set_tags(OpenBucket bucket, std::string key,
                                            std::optional<std::string> version,
                                            std::map<std::string, std::string> tags,
                                            TimePoint deadline) = 0;
  virtual Task<Result<ObjectInfo>> set_acl(OpenBucket bucket, std::string key,
                                           std::optional<std::string> version, std::string acl,
                                           TimePoint deadline) = 0;
  // Retention of a version (kNone ends it), or its legal hold; parts that `lock` does not set stay.
  // kDenied: the retention can only be extended; kInvalid: the bucket has no object lock.
  virtual Task<Result<ObjectInfo>> set_lock(LockRequest request, TimePoint deadline) = 0;
  virtual Task<Result<ListResult>> list(ListRequest request, TimePoint deadline) = 0;
  virtual Task<Result<ListVersionsResult>> list_versions(ListVersionsRequest request,
                                                         TimePoint deadline) = 0;
  // The parts of an object made by multipart (GetObjectAttributes), from part `after` + 1 on.
  virtual Task<Result<std::vector<PartInfo>>> object_parts(OpenBucket bucket, std::string key,
                                                           std::optional<std::string> version,
                                                           uint32_t after, size_t limit,
                                                           TimePoint deadline) = 0;
};

}  // namespace covey
