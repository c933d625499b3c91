// sparse_node COVEY_TOML OBJECTS: adds objects of 4 MiB to a stopped node. Their rows are real, and
// their segment files are holes, except for two records of zeros that a disk sample finds. Reading
// any other block finds damage. Each node gets the same objects.
//
// The node must hold one bucket with an unencrypted object of 4 MiB in each shard. These serve as
// templates. tests/bench/sparse sets such a cluster up.
#include <fmt/core.h>
#include <xxhash.h>

#include <algorithm>
#include <array>
#include <cstring>

#include "box/metadata_place.h"
#include "box/offline.h"
#include "gossip/ring/topology.h"
#include "proto/rows.pb.h"
#include "store/block/block_index.h"
#include "store/block/segment_format.h"
#include "store/meta/node_rows.h"
#include "store/objects/tables/keys.h"
#include "store/register/usage.h"

namespace covey {
namespace {

constexpr uint32_t kShards = 8, kBlocksPerObject = 4, kObjectsPerSegment = 15, kHeadBytes = 192;
constexpr uint32_t kRecordBytes = kHeadBytes + kBlockBytes;
// A sample tolerates a stretch without records that is as long as the file's unused space.
constexpr uint32_t kRecordsPerSegment = kObjectsPerSegment * kBlocksPerObject;
constexpr uint32_t kRecordsPerStretch = kRecordsPerSegment / 2;
constexpr size_t kRowsPerBatch = 4096;

std::string name_of(uint32_t object) { return fmt::format("sparse/{:010}", object); }

// Scattered like real ids, so that look-ups in key order jump through the index.
VersionId version_of(uint32_t object) {
  const XXH128_hash_t hash = XXH3_128bits(&object, sizeof object);
  VersionId version;
  std::memcpy(version.bytes.data(), &hash, sizeof hash);
  return version;
}

// A node draws only odd ids.
uint64_t segment_of(uint32_t object) { return 2 * (uint64_t{object} / kObjectsPerSegment + 1); }

class SparseNode {
 public:
  SparseNode(Disk& disk, Kv& kv, const Config& config, uint32_t objects)
      : disk_(disk),
        kv_(kv),
        files_(disk, config.data_dirs, 1),
        objects_(objects - objects % kObjectsPerSegment) {}

  Task<Status> fill() {
    CO_TRY(const Templates templates, read_templates());
    for (const auto& [prefix, entry] : templates) {
      CO_TRY_STATUS(co_await add_shard(prefix, entry));
    }
    CO_TRY_STATUS(co_await add_segments());
    CO_TRY_STATUS(co_await flush());
    co_return co_await kv_.fold();
  }

 private:
  using Templates = std::map<std::string, Entry>;  // by the prefix of their shard's keys

  Result<Templates> read_templates() {
    Templates found;
    const auto heads = kv_.scan(table_begin(TableId::kHeads), table_end(TableId::kHeads));
    for (; heads->valid(); heads->next()) {
      TRY(Entry entry, decode_entry(heads->value()));
      entry.committed = true;
      found.emplace(heads->key().substr(0, kStorePrefixBytes + kShardPrefixBytes),
                    std::move(entry));
    }
    TRY_STATUS(heads->status());
    if (found.size() != kShards)
      return fail(ErrorCode::kInvalid, "the node needs one bucket, with an object in each shard");
    return found;
  }

  Task<Status> flush() { return kv_.write_bulk(std::exchange(batch_, WriteBatch())); }

  // Each table is written in key order, which is many times faster.
  Task<Status> add_shard(std::string prefix, Entry entry) {
    rows::HeadRow head;
    if (!head.ParseFromString(entry.row) || head.extents_size() != 1 ||
        head.size() != kBlocksPerObject * kBlockBytes || head.extents(0).has_cipher())
      co_return fail(ErrorCode::kInvalid, "each object must have 4 MiB and be unencrypted");
    const PartitionId home = head.extents(0).home();
    const auto shard = static_cast<uint8_t>(prefix.back());
    homes_[shard] = home;
    batch_.erase(counted_store_key(home));
    std::vector<std::pair<VersionId, uint32_t>> versions;
    for (uint32_t object = 0; object < objects_; ++object) {
      const std::string name = name_of(object);
      if (shard_of_key(name, kShards) != shard) continue;
      versions.emplace_back(version_of(object), object);
      head.set_version(std::string(versions.back().first.view()));
      head.mutable_extents(0)->set_version(head.version());
      entry.row = head.SerializeAsString();
      batch_.put(prefix + name, encode_entry(entry));
      if (batch_.ops().size() < kRowsPerBatch) continue;
      CO_TRY_STATUS(co_await flush());
    }
    std::sort(versions.begin(), versions.end());
    for (const auto& [version, object] : versions) {
      add_blocks(home, version, object);
      if (batch_.ops().size() < kRowsPerBatch) continue;
      CO_TRY_STATUS(co_await flush());
    }
    fmt::print(stderr, "shard {}: {} objects\n", shard, versions.size());
    co_return Status();
  }

  void add_blocks(PartitionId home, const VersionId& version, uint32_t object) {
    for (uint32_t block = 0; block < kBlocksPerObject; ++block) {
      const uint32_t record = object % kObjectsPerSegment * kBlocksPerObject + block;
      const uint32_t start = uint32_t{kSegmentHeaderBytes} + record * kRecordBytes;
      BlockIndex::remember(batch_, {home, {version, block}},
                           {segment_of(object), start, kHeadBytes, kBlockBytes});
    }
  }

  Task<Status> add_segments() {
    batch_.erase(node_row_key(kCheckpointRow));  // its counts lack these blocks
    for (uint32_t first = 0; first < objects_; first += kObjectsPerSegment) {
      const uint64_t id = segment_of(first);
      Segment& segment = files_.add(id);
      segment.used = uint64_t{kRecordsPerSegment} * kRecordBytes;
      segment.end += segment.used + uint64_t{kRecordsPerStretch} * kRecordBytes;
      CO_TRY(const auto file, co_await disk_.open(files_.path(id), Disk::Open::kCreate));
      CO_TRY_STATUS(co_await file->truncate(segment.end));
      for (const uint32_t record : {kRecordsPerStretch - 1, kRecordsPerSegment - 1}) {
        CO_TRY_STATUS(co_await write_head(*file, first + record / kBlocksPerObject, record));
      }
      files_.remember(batch_, id);
      if (batch_.ops().size() < kRowsPerBatch) continue;
      CO_TRY_STATUS(co_await flush());
    }
    co_return Status();
  }

  Task<Status> write_head(File& file, uint32_t object, uint32_t record) {
    static const std::string kZeros(kBlockBytes, '\0');
    static const std::vector<uint32_t> kCrcs = chunk_crcs_of(kZeros);
    const BlockId id{version_of(object), record % kBlocksPerObject};
    const PartitionId home = homes_[shard_of_key(name_of(object), kShards)];
    RecordHead head = make_record(segment_of(object), id, {}, home, kZeros, kCrcs);
    head.owner.key.resize(kHeadBytes - head.head_bytes());
    return file.write(kSegmentHeaderBytes + uint64_t{record} * kRecordBytes,
                      {Blob::own(encode_record_head(head))});
  }

  Disk& disk_;
  Kv& kv_;
  SegmentFiles files_;
  uint32_t objects_;
  std::array<PartitionId, kShards> homes_{};
  WriteBatch batch_;
};

Task<Status> fill_node(Runtime runtime, const Config& config, uint32_t objects) {
  KvOptions options = kv_options(config);
  options.fatal = [](const Error&) {};  // the failed write returns its error
  CO_TRY(const std::unique_ptr<Kv> kv, co_await open_local_kv(std::move(options), runtime));
  SparseNode node(runtime.disk, *kv, config, objects);
  Status filled = co_await node.fill();
  co_await kv->close();
  co_return filled;
}

Status run(const std::vector<std::string>& args) {
  const auto objects =
      static_cast<uint32_t>(args.size() == 3 ? std::strtoul(args[2].c_str(), nullptr, 10) : 0);
  if (objects == 0) return fail(ErrorCode::kInvalid, "usage: sparse_node COVEY_TOML OBJECTS");
  TRY(const Config config, load_config(args[1]));
  return offline(config, "warn",
                 [&](Runtime runtime) { return fill_node(runtime, config, objects); });
}

}  // namespace
}  // namespace covey

int main(int argc, char** argv) {
  const covey::Status done = covey::run({argv, argv + argc});
  if (!done) fmt::print(stderr, "sparse_node: {}\n", done.error().message);
  return done ? 0 : 1;
}
