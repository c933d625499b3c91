// ImportedVersions: the versions of a bucket as an import reads and writes them
// (docs/internals/adr/0019-migration.md). Errors, beside those named: those of ObjectStore.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/async/runtime.h"
#include "store/objects/heads/heads.h"
#include "store/objects/imported/old_store.h"
#include "store/objects/model/requests.h"

namespace covey {

class BodyWriter;

// The random part of the version's id here. It changes with the body, and with nothing else.
VersionId imported_id(const OldVersion& version);
// The two halves of HeadRow::imported, 8 bytes each.
std::string listing_hash(const OldVersion& version);
std::string details_hash(const rows::HeadRow& version);
// Covers what can change, and change back, while the version stays the same.
std::string tags_and_lock_hash(const rows::HeadRow& version);
// How the old store knows the version.
OldName old_name(const BucketState& bucket, std::string key, const rows::HeadRow& version);

// The row of a version, without what names its body. `described`: empty for a delete marker.
// Errors: kInvalid (S3 allows no such object).
Result<rows::HeadRow> imported_row(const BucketState& bucket, std::string_view key,
                                   const OldVersion& version, uint64_t order,
                                   const rows::HeadRow& described);

class ImportedVersions {
 public:
  // Everything outlives it.
  ImportedVersions(Runtime runtime, BucketRows& rows, Heads& heads, ObjectEncryption& encryption,
                   BodyWriter& bodies)
      : runtime_(runtime), rows_(rows), heads_(heads), encryption_(encryption), bodies_(bodies) {}

  // All versions of the key, the current one first. Errors: kTooLarge (kOldVersionsMax).
  Task<Result<std::vector<ListedVersion>>> of_key(OpenBucket at, std::string key,
                                                  TimePoint deadline);
  // The ids of the versions that clients have removed, as far as their graves are still there.
  Task<Result<std::vector<VersionId>>> removed_of_key(OpenBucket at, std::string key,
                                                      TimePoint deadline);

  // `row` comes from imported_row(). Without `body` the version is far, unless it stands here.
  // Errors: kPreconditionFailed (another version has its order).
  Task<Status> put(OpenBucket at, std::string key, rows::HeadRow row,
                   std::optional<std::string> body, TimePoint deadline);
  // Nothing stands at the order afterwards, and no earlier write there can still take effect. With
  // `only`, just a version with this data is removed (kPreconditionFailed).
  Task<Status> discard(OpenBucket at, std::string key, uint64_t order,
                       std::optional<VersionId> only, TimePoint deadline);

 private:
  // The rows of kVersions or kGraves with an order below `below`.
  Task<Result<std::vector<rows::HeadRow>>> rows_below(OpenBucket& at, RegisterKey head,
                                                      TableId table, uint64_t below,
                                                      TimePoint deadline);

  Runtime runtime_;
  BucketRows& rows_;
  Heads& heads_;
  ObjectEncryption& encryption_;
  BodyWriter& bodies_;
};

}  // namespace covey
