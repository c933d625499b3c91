#include "store/objects/tables/keys.h"

#include "base/core/codec.h"
#include "proto/rows.pb.h"
#include "store/objects/model/digest.h"

namespace covey {

// Of an escaped object key: what begins with the same text comes behind it.
static constexpr std::string_view kKeyEnd{"\0\x01", 2};

std::string shard_prefix(const BucketId& bucket, uint32_t shard) {
  std::string prefix(bucket.view());
  Writer(prefix).u16_be(static_cast<uint16_t>(shard));
  return prefix;
}

uint32_t KeySpace::shard(std::string_view key) const { return shard_of_key(key, shards); }

PartitionId KeySpace::partition(std::string_view key) const {
  return shard_partition(bucket, shard(key), partitions);
}

RegisterKey head_key(const KeySpace& space, std::string_view key) {
  uint32_t shard = space.shard(key);
  std::string name = shard_prefix(space.bucket, shard);
  name.append(key);
  return {space.heads(), shard_partition(space.bucket, shard, space.partitions), std::move(name)};
}

std::string upload_prefix(std::string_view shard_prefix, std::string_view key_prefix) {
  std::string name(shard_prefix);
  for (char c : key_prefix) {
    name.push_back(c);
    if (c == '\0') name.push_back('\xff');
  }
  return name;
}

RegisterKey upload_key(const KeySpace& space, std::string_view key, const UploadId& upload) {
  uint32_t shard = space.shard(key);
  std::string name = upload_prefix(shard_prefix(space.bucket, shard), key);
  name.append(kKeyEnd);
  name.append(upload.view());
  return {space.uploads(), shard_partition(space.bucket, shard, space.partitions), std::move(name)};
}

std::string version_key(std::string_view head_key, uint64_t order) {
  std::string name =
      upload_prefix(head_key.substr(0, kShardPrefixBytes), head_key.substr(kShardPrefixBytes));
  name.append(kKeyEnd);
  Writer(name).u64_be(~order);
  return name;
}

std::string versions_end(std::string_view head_key) { return version_key(head_key, 0) + '\0'; }

std::string head_key_of(std::string_view version_key) {
  const size_t tail = kKeyEnd.size() + sizeof(uint64_t);
  if (version_key.size() < kShardPrefixBytes + tail) return {};
  std::string name(version_key.substr(0, kShardPrefixBytes));
  std::string_view escaped = version_key.substr(0, version_key.size() - tail);
  for (size_t i = kShardPrefixBytes; i < escaped.size(); ++i) {
    name.push_back(escaped[i]);
    if (escaped[i] == '\0') ++i;  // and the 0xff behind it
  }
  return name;
}

uint64_t order_of_version_key(std::string_view version_key) {
  return ~Reader(version_key.substr(version_key.size() - sizeof(uint64_t))).u64_be();
}

static constexpr size_t kAliasHashBytes = 16;

std::string alias_key(std::string_view head_key, std::string_view old_id) {
  return std::string(head_key) + digest(DigestKind::kSha256, old_id).substr(0, kAliasHashBytes);
}

std::string head_key_of_alias(std::string_view alias_key) {
  return std::string(
      alias_key.substr(0, alias_key.size() - std::min(alias_key.size(), kAliasHashBytes)));
}

RegisterKey part_key(const KeySpace& space, std::string_view key, const UploadId& upload,
                     uint32_t number) {
  std::string name(upload.view());
  Writer(name).u32_be(number);
  return {space.parts(), space.partition(key), std::move(name)};
}

RegisterKey bucket_key(std::string_view name, uint32_t partitions) {
  return {TableId::kBuckets, buckets_partition(partitions), std::string(name)};
}

RegisterKey block_ref_key(PartitionId partition, const VersionId& owner, const VersionId& holder) {
  std::string name(owner.view());
  name.append(holder.view());
  return {TableId::kBlockRefs, partition, std::move(name)};
}

std::string manifest_suffix(uint32_t chunk) {
  std::string suffix = "m";
  Writer(suffix).u32_be(chunk);
  return suffix;
}

std::string manifest_suffix(const rows::HeadRow& head, uint32_t index) {
  return manifest_suffix(head.first_chunk() + index);
}

}  // namespace covey
