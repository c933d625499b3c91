// The owner, the grants and the settings of a linked bucket, as rows of the table kSyncedBuckets.
// Their keys are the bucket's name on the other side, a slash, and one of these:
//   linked          the primary speaks for this bucket
//   owner           the id of a user
//   grant/USER      the letters r, w and o
//   setting/NAME    as it is stored
#pragma once

#include <string>
#include <string_view>

#include "features/replication/users/rows.h"
#include "store/objects/buckets/buckets.h"

namespace covey {

struct BucketPart {
  enum class Kind : uint8_t { kLinked, kOwner, kGrant, kSetting, kUnknown };
  Kind kind = Kind::kUnknown;
  std::string bucket;
  std::string name;  // the user of a grant, or the setting
};
BucketPart bucket_part_of(const SyncedKey& key);
SyncedKey linked_row_of(const std::string& bucket);

// Those of `bucket`, which is called `there` on the other side.
SyncedRows read_bucket_rows(const BucketState& bucket, const std::string& there,
                            const PrimaryMarks& marks);
// What `bucket` has for the part; nullopt: nothing.
std::optional<std::string> value_in(const BucketState& bucket, const BucketPart& part);
// nullopt removes a grant or a setting. REQUIRES: the part is an owner, a grant or a setting.
// Errors: as Buckets::set.
Task<Result<BucketRef>> write_bucket_part(Buckets& buckets, BucketPart part,
                                          std::optional<std::string> value, TimePoint deadline);

}  // namespace covey
