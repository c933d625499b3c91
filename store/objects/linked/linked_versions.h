// LinkedVersions: the versions of a bucket as links read and write them (adr/0018-replication.md).
// Errors, beside those named: those of ObjectStore.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/async/runtime.h"
#include "store/objects/heads/heads.h"
#include "store/objects/model/requests.h"

namespace covey {

class Admission;
class BodyWriter;
class Locks;
class ObjectData;

// What a key has at one order. Both are absent if it never had anything there, or long ago.
struct VersionOrGrave {
  std::optional<rows::HeadRow> version;
  std::optional<rows::HeadRow> grave;  // only where there is no version
};

class LinkedVersions {
 public:
  // Everything outlives it.
  LinkedVersions(Runtime runtime, BucketRows& rows, Heads& heads, Locks& locks, ObjectData& data,
                 ObjectEncryption& encryption, Admission& admission, BodyWriter& bodies)
      : runtime_(runtime),
        rows_(rows),
        heads_(heads),
        locks_(locks),
        data_(data),
        encryption_(encryption),
        admission_(admission),
        bodies_(bodies) {}

  // ---- reading; all of it is linearizable

  // The head, which may be a delete marker.
  Task<Result<std::optional<rows::HeadRow>>> current(OpenBucket at, std::string key,
                                                     TimePoint deadline);
  Task<Result<VersionOrGrave>> find(OpenBucket at, std::string key, uint64_t order,
                                    TimePoint deadline);
  // The version that clients know by this id.
  Task<Result<std::optional<rows::HeadRow>>> find_named(OpenBucket at, std::string key,
                                                        std::string version_id, TimePoint deadline);
  // The orders below `below` at which the key has a version or a grave: the first few, falling.
  Task<Result<std::vector<uint64_t>>> orders(OpenBucket at, std::string key, uint64_t below,
                                             TimePoint deadline);
  // As ObjectData's.
  Task<Result<std::unique_ptr<BodyReader>>> open(OpenBucket at, std::string key,
                                                 rows::HeadRow version, uint64_t first,
                                                 uint64_t length);
  Task<Result<std::vector<rows::ManifestPart>>> parts(OpenBucket at, std::string key,
                                                      rows::HeadRow version, TimePoint deadline);

  // `theirs`, from admit_version(), under the name that its twin or the twin's grave has here
  // (are_twins()). Without a twin it is unchanged.
  Task<Result<rows::HeadRow>> named_as_twin(OpenBucket at, std::string key, rows::HeadRow theirs,
                                            TimePoint deadline);

  // ---- writing. REQUIRES: the bucket has versions; `theirs` comes from admit_version()

  // Merges what can change. False: the version is missing here, and wanted. Errors: kDenied (it
  // would not fit into a quota).
  Task<Result<bool>> offer(OpenBucket at, std::string key, rows::HeadRow theirs,
                           TimePoint deadline);
  // Stores the version, unless it is here or was removed. Errors: kInvalid (another version has its
  // place), kDenied (a quota).
  Task<Status> arrive(OpenBucket at, std::string key, rows::HeadRow theirs, BodySource& body,
                      TimePoint deadline);
  // The other cluster has removed the version. Errors: kDenied (it is still locked here).
  Task<Status> bury(OpenBucket at, std::string key, rows::HeadRow theirs, TimePoint deadline);

 private:
  HeadAt head_at(OpenBucket at, std::string key, rows::HeadRow version) const;
  Task<Result<std::optional<rows::HeadRow>>> read_row(OpenBucket& at, RegisterKey key,
                                                      TimePoint deadline);

  Runtime runtime_;
  BucketRows& rows_;
  Heads& heads_;
  Locks& locks_;
  ObjectData& data_;
  ObjectEncryption& encryption_;
  Admission& admission_;
  BodyWriter& bodies_;
};

// Whether the holder has refused a write of a link because it would change nothing.
template <class T>
bool changed_nothing(const Result<T>& written) {
  return written.is(ErrorCode::kAlreadyExists) || written.is(ErrorCode::kNoSuchVersion);
}

}  // namespace covey
