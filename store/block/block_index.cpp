#include "store/block/block_index.h"

#include <algorithm>

#include "base/core/codec.h"
#include "base/core/seeded_bug.h"
#include "store/block/block_rows.h"
#include "store/block/expiring_refusal.h"
#include "store/meta/body_rows.h"
#include "store/meta/refused.h"

namespace covey {
namespace {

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

Status BlockIndex::add(const BlockKey& key, const BlockPlace& place, WriteBatch batch) {
  // An unreadable row is replaced, which leaves the earlier copy counted as live.
  const Result<std::optional<BlockPlace>> found = find(key);
  if (!found) saved_.invalidate();
  const std::optional<BlockPlace> before = found.value_or(std::nullopt);
  if (before) count_dead(key, *before);
  count_live(key, place);
  remember(batch, key, place);
  Status written = saved_.write(std::move(batch));
  if (written) return written;
  count_dead(key, place);
  if (before) count_live(key, *before);
  return written;
}

Status BlockIndex::erase(const Placed& blocks, WriteBatch batch) {
  for (const auto& [key, place] : blocks) batch.erase(index_key(key)), count_dead(key, place);
  Status written = saved_.write(std::move(batch));
  if (written) return written;
  for (const auto& [key, place] : blocks) count_live(key, place);
  return written;
}

Status BlockIndex::lose(const BlockKey& key, const BlockPlace& place) {
  // The checkpoint may still say that the block's partition is complete.
  if (!SEEDED_BUG("checkpoint-survives-loss")) saved_.invalidate();
  return erase({{key, place}}, WriteBatch());
}

void BlockIndex::count_record(const BlockPlace& place) {
  Segment& segment = files_.at(place.segment);
  segment.used += place.record_bytes(), segment.dead += place.record_bytes();
  dead_bytes_ += place.record_bytes();
  saved_.note_count(place.segment);
}

void BlockIndex::count_live(const BlockKey& key, const BlockPlace& place) {
  if (!files_.holds(place)) return;
  const uint64_t bytes = place.record_bytes();
  Segment& segment = files_.at(place.segment);
  segment.dead -= std::min(segment.dead, bytes), dead_bytes_ -= std::min(dead_bytes_, bytes);
  live_bytes_ += bytes, home_bytes_[key.home] += bytes;
  saved_.note_count(place.segment), saved_.note_partition(key.home);
  if (recounted_to_.empty() || index_key(key) >= recounted_to_) return;
  segment.recounted += bytes, recounted_bytes_[key.home] += bytes;
}

void BlockIndex::count_dead(const BlockKey& key, const BlockPlace& place) {
  if (!files_.holds(place)) return;
  const auto lower = [&place](uint64_t& bytes) { bytes -= std::min(bytes, place.record_bytes()); };
  Segment& segment = files_.at(place.segment);
  segment.dead += place.record_bytes(), dead_bytes_ += place.record_bytes();
  lower(live_bytes_), lower(home_bytes_[key.home]);
  saved_.note_count(place.segment), saved_.note_partition(key.home);
  if (recounted_to_.empty() || index_key(key) >= recounted_to_) return;
  lower(segment.recounted), lower(recounted_bytes_[key.home]);
}

Task<Status> BlockIndex::remove_segment(uint64_t segment) {
  WriteBatch batch;
  batch.erase(SegmentFiles::row_key(segment));
  batch.erase(SegmentFiles::use_key(segment));
  batch.erase(SavedCounts::row_key(segment));
  const Segment removed = files_.at(segment);
  files_.remove(segment);
  if (Status written = saved_.write(std::move(batch)); !written) {
    files_.add(segment) = removed;
    co_return written;
  }
  dead_bytes_ -= std::min(dead_bytes_, removed.dead);
  co_return co_await kv_.durable(kv_.visible_version());
}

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
  take_recount();
  co_return page;
}

// Any number of counts may differ, so they are saved in steps, without a checkpoint.
void BlockIndex::take_recount() {
  for (auto& [id, segment] : files_.all()) {
    // A scan does not count a record with a bad head. Compaction must not take it for moved.
    if (segment.used < segment.recounted) segment.used = segment.recounted, saved_.note_end(id);
    const uint64_t dead = segment.used - segment.recounted;
    if (std::exchange(segment.dead, dead) != dead) saved_.invalidate(), saved_.note_count(id);
  }
  for (const auto& [home, bytes] : home_bytes_) recounted_bytes_.try_emplace(home, 0);
  for (const auto& [home, bytes] : recounted_bytes_)
    if (std::exchange(home_bytes_[home], bytes) != bytes)
      saved_.invalidate(), saved_.note_partition(home);
  sum_counts();
}

void BlockIndex::sum_counts() {
  live_bytes_ = dead_bytes_ = 0;
  for (const auto& [home, bytes] : home_bytes_) live_bytes_ += bytes;
  for (const auto& [id, segment] : files_.all()) dead_bytes_ += segment.missing ? 0 : segment.dead;
}

uint64_t BlockIndex::bytes_of(PartitionId home) const {
  auto it = home_bytes_.find(home);
  return it == home_bytes_.end() ? 0 : it->second;
}

Result<std::optional<KvValue>> BlockIndex::find_row(const BlockKey& key) const {
  if (key.id.index != 0) return std::optional<KvValue>();
  return kv_.get(body_row_key(key.home, key.id.version));
}

bool BlockIndex::has(const BlockKey& key) const {
  return has_record(key) || find_row(key).value_or(std::nullopt).has_value();
}

bool BlockIndex::has_record(const BlockKey& key, uint32_t count) const {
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
  for (const TableId table : {TableId::kCoded, TableId::kCodedWide, TableId::kCopyClasses}) {
    const std::string prefix = version_row_key(table, home, version);
    rows.reset();
    rows = kv_.scan(prefix, prefix + std::string(VersionId::kSize + 1, '\xff'));
    // Coding leaves records in segments that the index no longer names.
    if (table != TableId::kCopyClasses && rows->valid()) term = RefusalTerm::kPermanent;
    for (; rows->valid(); rows->next()) batch.erase(std::string(rows->key()));
  }
  rows.reset();
  if (term == RefusalTerm::kExpiring && !refused(version)) {
    ExpiringRefusal expiring{home, version, {}};
    for (const auto& [key, place] : found) expiring.segments.insert(place.segment);
    expiring.put(batch);
  }
  batch.put(refused_store_key(version), "");
  CO_TRY_STATUS(erase(found, std::move(batch)));
  co_return co_await kv_.durable(kv_.visible_version());
}

Task<Status> BlockIndex::forget(std::vector<BlockKey> keys, WriteBatch batch) {
  Placed found;
  for (const BlockKey& key : keys) {
    CO_TRY(std::optional<BlockPlace> place, find(key));
    if (place) found.emplace_back(key, *place);
  }
  if (found.empty() && batch.empty()) co_return Status();
  CO_TRY_STATUS(erase(found, std::move(batch)));
  co_return co_await kv_.durable(kv_.visible_version());
}

}  // namespace covey
