#include "store/block/saved_counts.h"

#include <utility>

#include "base/core/codec.h"
#include "base/core/seeded_bug.h"
#include "store/meta/node_rows.h"

namespace covey {
namespace {

constexpr uint8_t kCheckpointFormat = 1;
constexpr size_t kCountsAtOnce = 128, kCountBatchesAtOnce = 64;

std::string partition_count_key(PartitionId home) {
  std::string key = table_begin(TableId::kBlockCounts);
  Writer(key).u16_be(static_cast<uint16_t>(home));
  return key;
}

}  // namespace

std::string SavedCounts::row_key(uint64_t segment) {
  std::string key = table_begin(TableId::kBlockCounts);
  Writer(key).u64_be(segment);
  return key;
}

Result<std::optional<uint64_t>> SavedCounts::load() {
  auto row = kv_.scan(table_begin(TableId::kBlockCounts), table_end(TableId::kBlockCounts));
  for (; row->valid(); row->next()) {
    Reader key(row->key().substr(1)), value(row->value());
    if (row->key().size() == partition_count_key(0).size()) {
      live_bytes_[key.u16_be()] = value.varint();
    } else if (const uint64_t id = key.u64_be(); files_.contains(id)) {
      files_.at(id).dead = value.varint();
      files_.at(id).newest = value.u8() != 0;
      if (files_.at(id).newest) newest_.insert(id);
    } else {
      note_count(id);  // an older release has removed the segment
    }
  }
  TRY_STATUS(row->status());
  row.reset();
  TRY(const std::optional<KvValue> stored, kv_.get(node_row_key(kCheckpointRow)));
  if (!stored) return std::nullopt;
  Reader checkpoint(stored->bytes);
  const uint8_t format = checkpoint.u8();
  // Every release counts its start before it changes anything.
  const bool is_previous = checkpoint.u64() + 1 == boot_ || SEEDED_BUG("checkpoint-any-start");
  const uint64_t digest = checkpoint.u64();
  if (format != kCheckpointFormat || !is_previous || !checkpoint.done()) return std::nullopt;
  return std::optional(digest);
}

void SavedCounts::note_newest(uint64_t segment) {
  std::erase_if(newest_, [&](uint64_t id) {
    if (!files_.contains(id)) return true;
    if (files_.at(id).dir != files_.at(segment).dir) return false;
    files_.at(id).newest = false;
    note_count(id);
    return true;
  });
  files_.at(segment).newest = true;
  newest_.insert(segment);
  note_count(segment), note_end(segment);
}

void SavedCounts::forget_newest() {
  for (const uint64_t id : std::exchange(newest_, {})) {
    if (files_.contains(id)) files_.at(id).newest = false;
    note_count(id);
  }
}

void SavedCounts::add_count(WriteBatch& batch, uint64_t id) const {
  const Segment* segment = files_.find(id);
  if (!segment || (segment->dead == 0 && !segment->newest)) return batch.erase(row_key(id));
  std::string value;
  Writer writer(value);
  writer.varint(segment->dead), writer.u8(segment->newest ? 1 : 0);
  batch.put(row_key(id), std::move(value));
}

Status SavedCounts::write_with_counts(WriteBatch batch, size_t rows) {
  if (batch.reserve_share() == WriteBatch::Share::kAll) batch.use_reserve();
  for (const uint64_t id : ends_)
    if (files_.contains(id)) files_.remember(batch, id);
  auto segment = segments_.begin();
  for (; segment != segments_.end() && rows > 0; ++segment, --rows) add_count(batch, *segment);
  auto home = homes_.begin();
  for (; home != homes_.end() && rows > 0; ++home, --rows) {
    std::string value;
    Writer(value).varint(live_bytes_[*home]);
    batch.put(partition_count_key(*home), std::move(value));
  }
  TRY_STATUS(kv_.write_deferred(std::move(batch)));
  ends_.clear();
  segments_.erase(segments_.begin(), segment), homes_.erase(homes_.begin(), home);
  return {};
}

Status SavedCounts::write(WriteBatch batch) {
  if (has_checkpoint())
    return write_with_counts(std::move(batch),
                             SEEDED_BUG("checkpoint-counts-unsaved") ? 0 : noted());
  if (has_row_) batch.erase(node_row_key(kCheckpointRow));
  TRY_STATUS(write_with_counts(std::move(batch), 0));
  has_row_ = false;
  return {};
}

Task<Status> SavedCounts::prepare_checkpoint() {
  if (has_checkpoint()) co_return Status();
  CO_TRY_STATUS(write(WriteBatch()));
  if (needs_fold_) {
    CO_TRY_STATUS(co_await kv_.fold());
    needs_fold_ = false;
  }
  for (size_t i = 0; i < kCountBatchesAtOnce && !has_row_ && noted() > kCountsAtOnce; ++i) {
    CO_TRY_STATUS(write_with_counts(WriteBatch(), kCountsAtOnce));
  }
  co_return Status();
}

Status SavedCounts::write_checkpoint() {
  if (needs_fold_ || noted() > kCountsAtOnce || files_.has_unscanned())
    return fail(ErrorCode::kUnavailable, "the block index is not completely saved");
  std::string value;
  Writer writer(value);
  writer.u8(kCheckpointFormat), writer.u64(boot_), writer.u64(files_.missing_digest());
  WriteBatch batch;
  batch.put(node_row_key(kCheckpointRow), std::move(value));
  batch.use_reserve();
  TRY_STATUS(write_with_counts(std::move(batch), noted()));
  has_row_ = is_valid_ = true, file_changes_ = files_.changes();
  return {};
}

}  // namespace covey
