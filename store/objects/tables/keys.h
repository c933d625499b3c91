// Register keys and attachment suffixes of objects; docs/internals/formats/metadata.md lists them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/core/ids.h"
#include "store/meta/body_rows.h"
#include "store/meta/table_traits.h"
#include "store/objects/model/bucket_state.h"
#include "store/register/registers.h"

namespace covey {

namespace rows {
class HeadRow;
}

// All keys of one index shard of a bucket start with these 18 bytes: bucket id, shard u16 BE.
inline constexpr size_t kShardPrefixBytes = 18;
std::string shard_prefix(const BucketId& bucket, uint32_t shard);

// The fence for requests under this state of the bucket: replicas that know a newer state refuse
// them.
inline Fence fence_of(const BucketState& bucket) { return {bucket.id, bucket.generation}; }

inline bool is_available(TableId table) { return traits_of(table).joined; }
// Whether each row of the table is a version of an object.
inline bool is_heads(TableId table) { return traits_of(table).names == RowNames::kOfHead; }

RegisterKey head_key(const KeySpace& space, std::string_view key);
// Object keys are escaped here (0x00 -> 0x00 0xff, end 0x00 0x01), so that uploads sort by key,
// then by id.
RegisterKey upload_key(const KeySpace& space, std::string_view key, const UploadId& upload);
std::string upload_prefix(std::string_view shard_prefix, std::string_view key_prefix);
// The key of a past version; newer versions come first. `head_key` is the register key of the head.
std::string version_key(std::string_view head_key, uint64_t order);
// The end of the range with all past versions of the key.
std::string versions_end(std::string_view head_key);
std::string head_key_of(std::string_view version_key);
uint64_t order_of_version_key(std::string_view version_key);
// The key of the row that leads from an old id to its version, and the way back to the head's.
std::string alias_key(std::string_view head_key, std::string_view old_id);
std::string head_key_of_alias(std::string_view alias_key);
// Parts live in the partition of the object's key.
RegisterKey part_key(const KeySpace& space, std::string_view key, const UploadId& upload,
                     uint32_t number);
RegisterKey bucket_key(std::string_view name, uint32_t partitions);
// The key of the block reference by which the copy `holder` keeps the data of `owner`, in the
// partition of the owner's head.
RegisterKey block_ref_key(PartitionId partition, const VersionId& owner, const VersionId& holder);

std::string manifest_suffix(uint32_t chunk);
// The suffix of the head's manifest chunk with this index.
std::string manifest_suffix(const rows::HeadRow& head, uint32_t index);

}  // namespace covey
