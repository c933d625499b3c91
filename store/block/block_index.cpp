#include "store/block/block_index.h"

#include <algorithm>

#include "base/core/codec.h"
#include "base/core/seeded_bug.h"
#include "store/block/block_rows.h"
#include "store/block/expiring_refusal.h"
#include "store/meta/refused.h"

namespace covey {
namespace {

constexpr size_t kForgottenMax = 4096;  // then every version counts as forgotten

std::string index_prefix(PartitionId home) { return block_row_prefix(TableId::kBlockIndex, home); }

std::string index_key(const BlockKey& block) { return block_row_key(TableId::kBlockIndex, block); }

Result<std::vector<BlockIndex::Listed>> list_places(Kv& kv, const SegmentFiles& files,
                                                    std::string begin, std::string end,
                                                    size_t limit, bool with_missing = false) {
  std::vector<BlockIndex::Listed> listed;
  auto rows = kv.scan(std::move(begin), std::move(end));
  for (; rows->valid() && listed.size() < limit; rows->next()) {
    auto key = decode_block_row_key(rows->key());
    if (!key) return fail(ErrorCode::kCorrupt, "cannot decode a block index key");
    TRY(BlockPlace place, decode_block_place(rows->value()));
    const Segment* segment = files.find(place.segment);
    const bool missing = !files.holds(place);
    if (!segment || (missing && !with_missing)) continue;
    listed.push_back(
        {key->id, place.payload_bytes, segment->written, place.segment, segment->dir, missing});
  }
  TRY_STATUS(rows->status());
  return listed;
}

}  // namespace

Result<std::optional<BlockPlace>> BlockIndex::find(const BlockKey& key) const {
  TRY(std::optional<KvValue> value, kv_.get(index_key(key)));
  if (!value) return std::optional<BlockPlace>();
  TRY(BlockPlace place, decode_block_place(value->bytes));
  return files_.holds(place) ? std::optional(place) : std::nullopt;
}

Result<BlockPlace> decode_block_place(std::string_view bytes) {
  Reader r(bytes);
  BlockPlace place;
  place.segment = r.u64();
  place.start = r.u32();
  place.head_bytes = r.u32();
  place.payload_bytes = r.u32();
  if (!r.done()) return fail(ErrorCode::kCorrupt, "cannot decode a block location");
  return place;
}

void BlockIndex::remember(WriteBatch& batch, const BlockKey& key, const BlockPlace& place) {
  std::string value;
  Writer w(value);
  w.u64(place.segment);
  w.u32(place.start);
  w.u32(place.head_bytes);
  w.u32(place.payload_bytes);
  batch.put(index_key(key), std::move(value));
}

void BlockIndex::forget(WriteBatch& batch, const BlockKey& key, const BlockPlace& place) {
  batch.erase(index_key(key));
  if (files_.holds(place)) count_dead(key, place);
}

void BlockIndex::unforget(const Placed& blocks) {
  for (const auto& [key, place] : blocks) {
    if (!files_.holds(place)) continue;
    uint64_t& dead = files_.at(place.segment).dead;
    dead -= std::min(dead, place.record_bytes());
    dead_bytes_ -= std::min(dead_bytes_, place.record_bytes());
    count_live(key, place);
  }
}

void BlockIndex::count_live(const BlockKey& key, const BlockPlace& place) {
  live_bytes_ += place.record_bytes();
  home_bytes_[key.home] += place.record_bytes();
  if (recounted_to_.empty() || index_key(key) >= recounted_to_) return;
  files_.at(place.segment).recounted += place.record_bytes();
  recounted_bytes_[key.home] += place.record_bytes();
}

void BlockIndex::count_dead(const BlockKey& key, const BlockPlace& place) {
  const auto lower = [&place](uint64_t& bytes) { bytes -= std::min(bytes, place.record_bytes()); };
  count_garbage(place);
  lower(live_bytes_), lower(home_bytes_[key.home]);
  if (recounted_to_.empty() || index_key(key) >= recounted_to_) return;
  lower(files_.at(place.segment).recounted), lower(recounted_bytes_[key.home]);
}

void BlockIndex::count_garbage(const BlockPlace& place) {
  files_.at(place.segment).dead += place.record_bytes();
  dead_bytes_ += place.record_bytes();
}

void BlockIndex::count_removed(const Segment& segment) {
  dead_bytes_ -= std::min(dead_bytes_, segment.dead);
}

// What is live is what the index says; the counts in the segments' rows may be older than a drop.
Task<Result<BlockIndex::Recounted>> BlockIndex::recount(size_t rows) {
  if (recounted_to_.empty()) {
    recounted_to_ = table_begin(TableId::kBlockIndex);
    recounted_bytes_.clear();
    for (auto& [id, segment] : files_.all()) segment.recounted = 0;
  }
  co_await kv_.load_rows(recounted_to_, table_end(TableId::kBlockIndex), rows + 1);
  auto row = kv_.scan(std::exchange(recounted_to_, {}), table_end(TableId::kBlockIndex));
  Recounted page;
  for (; row->valid() && rows > 0; row->next(), --rows) {
    auto key = decode_block_row_key(row->key());
    if (!key) co_return fail(ErrorCode::kCorrupt, "cannot decode a block index key");
    CO_TRY(BlockPlace place, decode_block_place(row->value()));
    if (!files_.holds(place)) {
      page.missing.push_back(*key);
      continue;
    }
    files_.at(place.segment).recounted += place.record_bytes();
    recounted_bytes_[key->home] += place.record_bytes();
  }
  CO_TRY_STATUS(row->status());
  page.more = row->valid();
  if (page.more) {
    recounted_to_ = row->key();
    co_return page;
  }
  for (auto& [id, segment] : files_.all()) {
    // A scan does not count a record with a bad head. Compaction must not take it for moved.
    segment.used = std::max(segment.used, segment.recounted);
    segment.dead = segment.used - segment.recounted;
  }
  set_counts(recounted_bytes_);
  co_return page;
}

void BlockIndex::set_counts(std::map<PartitionId, uint64_t> live_bytes) {
  home_bytes_ = std::move(live_bytes);
  live_bytes_ = dead_bytes_ = 0;
  for (const auto& [home, bytes] : home_bytes_) live_bytes_ += bytes;
  for (const auto& [id, segment] : files_.all()) dead_bytes_ += segment.missing ? 0 : segment.dead;
}

uint64_t BlockIndex::bytes_of(PartitionId home) const {
  auto it = home_bytes_.find(home);
  return it == home_bytes_.end() ? 0 : it->second;
}

bool BlockIndex::has(const BlockKey& key, uint32_t count) const {
  if (count > 1) {
    const BlockKey end{key.home, {key.id.version, key.id.index + count}};
    const auto found = list_places(kv_, files_, index_key(key), index_key(end), count);
    return found && found->size() == count;
  }
  auto place = find(key);
  return place && place->has_value();
}

// A row that cannot be read says nothing of the version, only that this node cannot take it.
Status BlockIndex::may_be_named(VersionId version) const {
  TRY(std::optional<KvValue> row, kv_.get(refused_store_key(version)));
  if (row)
    return fail(ErrorCode::kStale, "the blocks of this object version have been garbage-collected");
  return {};
}

Status BlockIndex::may_be_stored(VersionId version) const {
  TRY(const bool is_final, refused_for_good(version));
  return is_final ? may_be_named(version) : Status();
}

bool BlockIndex::refused(VersionId version) const {
  auto row = kv_.get(refused_store_key(version));
  return !row || row->has_value();  // an unreadable row must not let a refused version through
}

Result<bool> BlockIndex::refused_for_good(VersionId version) const {
  TRY(std::optional<KvValue> row, kv_.get(refused_store_key(version)));
  return row && row->bytes.empty();
}

Result<std::vector<BlockIndex::Listed>> BlockIndex::list(PartitionId home,
                                                         std::optional<BlockId> after, size_t limit,
                                                         bool with_missing) const {
  std::string begin = after ? index_key({home, *after}) + '\0' : index_prefix(home);
  return list_places(kv_, files_, std::move(begin), index_prefix(home + 1), limit, with_missing);
}

Result<std::vector<BlockIndex::Listed>> BlockIndex::blocks_of(PartitionId home,
                                                              const VersionId& version) const {
  return list_places(kv_, files_, index_key({home, {version, 0}}),
                     index_key({home, {version, UINT32_MAX}}), SIZE_MAX);
}

std::optional<BlockId> BlockIndex::first_of(PartitionId home, const VersionId& version) const {
  std::string begin = index_prefix(home).append(version.view());
  std::string end = begin + std::string(4, '\xff') + '\0';
  auto rows = kv_.scan(std::move(begin), std::move(end));
  auto key = rows->valid() ? decode_block_row_key(rows->key()) : std::nullopt;
  if (!key) return std::nullopt;
  return key->id;
}

bool BlockIndex::written_since(PartitionId home, const VersionId& version, TimePoint since) const {
  std::string begin = index_prefix(home).append(version.view());
  std::string end = begin + std::string(4, '\xff') + '\0';
  auto rows = kv_.scan(std::move(begin), std::move(end));
  for (; rows->valid(); rows->next()) {
    auto place = decode_block_place(rows->value());
    if (!place) return true;  // the careful answer
    const Segment* segment = files_.find(place->segment);
    if (segment && segment->written > since) return true;
  }
  return !rows->status();
}

Task<Status> BlockIndex::drop(PartitionId home, VersionId version, RefusalTerm term) {
  WriteBatch batch;
  batch.use_reserve();
  std::string begin = index_prefix(home).append(version.view());
  std::string end = begin + std::string(4, '\xff') + '\0';
  Placed found;
  auto rows = kv_.scan(std::move(begin), std::move(end));
  for (; rows->valid(); rows->next()) {
    auto key = decode_block_row_key(rows->key());
    if (!key) co_return fail(ErrorCode::kCorrupt, "cannot decode a block index key");
    CO_TRY(BlockPlace place, decode_block_place(rows->value()));
    found.emplace_back(*key, place);
  }
  CO_TRY_STATUS(rows->status());
  for (const TableId table : {TableId::kCoded, TableId::kCopyClasses}) {
    const std::string prefix = version_row_key(table, home, version);
    rows.reset();
    rows = kv_.scan(prefix, prefix + std::string(VersionId::kSize + 1, '\xff'));
    // Coding leaves records in segments that the index no longer names.
    if (table == TableId::kCoded && rows->valid()) term = RefusalTerm::kPermanent;
    for (; rows->valid(); rows->next()) batch.erase(std::string(rows->key()));
  }
  rows.reset();
  for (const auto& [key, place] : found) forget(batch, key, place);
  // Not the segments' rows: this batch is logged, the index rows that a segment's position speaks
  // for are not, and a position that outlives them would lose acknowledged blocks.
  if (SEEDED_BUG("block-position-logged")) {
    for (const auto& [key, place] : found) files_.remember(batch, place.segment);
  }
  if (term == RefusalTerm::kExpiring && !refused(version)) {
    ExpiringRefusal expiring{home, version, {}};
    for (const auto& [key, place] : found) expiring.segments.insert(place.segment);
    expiring.put(batch);
  }
  batch.put(refused_store_key(version), "");
  Status written = co_await kv_.write(std::move(batch));
  if (!written) unforget(found);
  co_return written;
}

Task<Status> BlockIndex::forget(std::vector<BlockKey> keys, WriteBatch batch) {
  Placed found;
  for (const BlockKey& key : keys) {
    CO_TRY(std::optional<BlockPlace> place, find(key));
    if (place) found.emplace_back(key, *place);
  }
  for (const auto& [key, place] : found) {
    forget(batch, key, place);
    if (forgotten_.size() < kForgottenMax) forgotten_.insert(key.id.version);
  }
  if (batch.empty()) co_return Status();
  ++forgettings_;
  Status written = co_await kv_.write(std::move(batch));
  if (!written) unforget(found);
  co_return written;
}

Task<Status> BlockIndex::fold_if_forgotten(VersionId version) {
  if (forgotten_.size() < kForgottenMax && !forgotten_.contains(version)) co_return Status();
  const uint64_t before = forgettings_;
  CO_TRY_STATUS(co_await kv_.fold());
  if (forgettings_ == before) forgotten_.clear();
  co_return Status();
}

}  // namespace covey
