#include "store/meta/body_rows.h"

#include <algorithm>

#include "base/core/codec.h"
#include "store/meta/keyspace.h"

namespace covey {
namespace {

constexpr size_t kBodyArrivalsMax = 65536, kBodyKeyBytesMax = 4 * kMiB;

}  // namespace

std::string attachment_store_key(PartitionId partition, const VersionId& owner,
                                 std::string_view suffix) {
  std::string key = table_begin(TableId::kAttachments);
  Writer w(key);
  w.u16_be(static_cast<uint16_t>(partition)), w.raw(owner.view()), w.raw(suffix);
  return key;
}

void BodyArrivals::follow(const WriteBatch& batch) {
  const bool was_full = has_full_batch();
  for (const WriteBatch::Op& op : batch.ops()) {
    Reader key(op.key);
    if (static_cast<TableId>(key.u8()) != TableId::kAttachments || !op.value ||
        !is_movable_body(op.value->size()))
      continue;
    const PartitionId partition = key.u16_be();
    const auto version = VersionId::from_bytes(key.raw(VersionId::kSize));
    if (!version || key.rest() != kInlineSuffix) continue;
    // A replica that accepts a write adds the head last.
    const std::string& last = batch.ops().back().key;
    add({partition, *version, static_cast<uint32_t>(op.value->size()),
         static_cast<TableId>(last[0]) == TableId::kHeads ? last : std::string()});
  }
  if (!was_full && has_full_batch() && on_full_batch) on_full_batch();
}

void BodyArrivals::add(BodyRow body) {
  if (rows_.size() == kBodyArrivalsMax || key_bytes_ >= kBodyKeyBytesMax) {
    overflowed = true;
    return;
  }
  bytes_ += body.bytes, key_bytes_ += body.head_key.size();
  rows_.push_back(std::move(body));
}

std::vector<BodyRow> BodyArrivals::next_batch(size_t limit) const {
  std::vector<BodyRow> batch;
  size_t bytes = 0;
  for (const BodyRow& row : rows_) {
    if (batch.size() == std::min(limit, kBatchBodies) || bytes >= kBatchBytes) break;
    batch.push_back(row), bytes += row.bytes;
  }
  return batch;
}

void BodyArrivals::drop(size_t count) {
  for (; count > 0; --count, rows_.pop_front())
    bytes_ -= rows_.front().bytes, key_bytes_ -= rows_.front().head_key.size();
}

}  // namespace covey
