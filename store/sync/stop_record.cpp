#include "store/sync/stop_record.h"

#include "base/core/codec.h"
#include "base/core/seeded_bug.h"
#include "store/meta/node_rows.h"

namespace covey {
namespace {

constexpr uint8_t kStopRecordFormat = 1;

// Every release counts its start in the journal before it changes anything. So a record is valid
// for one start, and need not be erased.
std::string stop_record_header(const NodeId& node, uint64_t boot, uint64_t sequence) {
  std::string header;
  Writer writer(header);
  writer.u8(kStopRecordFormat), writer.raw(node.view());
  if (!SEEDED_BUG("changelog-record-reused")) writer.u64(boot), writer.u64(sequence);
  return header;
}

}  // namespace

Task<Status> write_stop_record(Kv& kv, NodeId node, uint64_t boot, StopRecord record) {
  // The record describes rows that bypassed the journal, so it bypasses the journal, too. Otherwise
  // a replay onto older metadata would bring the record back without those rows.
  CO_TRY_STATUS(co_await kv.fold());
  const bool journaled = SEEDED_BUG("changelog-record-journaled");
  std::string value = stop_record_header(node, boot, kv.visible_version() + (journaled ? 1 : 0));
  Writer writer(value);
  writer.u64(record.index.segments_digest), writer.varint(record.index.live_bytes.size());
  for (const auto& [partition, bytes] : record.index.live_bytes)
    writer.varint(partition), writer.varint(bytes);
  writer.bytes(record.logs);
  WriteBatch batch;
  batch.put(node_row_key(kStopRecordRow), std::move(value));
  if (journaled) co_return co_await kv.write(std::move(batch));
  CO_TRY_STATUS(kv.write_unlogged(std::move(batch)));
  co_return co_await kv.fold();
}

Result<std::optional<StopRecord>> read_stop_record(Kv& kv, const NodeId& node, uint64_t boot,
                                                   uint64_t sequence) {
  TRY(const std::optional<KvValue> stored, kv.get(node_row_key(kStopRecordRow)));
  const std::string header = stop_record_header(node, boot - 1, sequence);
  if (!stored || !stored->bytes.starts_with(header)) return std::nullopt;
  Reader reader(std::string_view(stored->bytes).substr(header.size()));
  StopRecord record;
  record.index.segments_digest = reader.u64();
  for (uint64_t count = reader.varint(); count > 0 && reader.ok(); --count) {
    const auto partition = static_cast<PartitionId>(reader.varint());
    record.index.live_bytes[partition] = reader.varint();
  }
  record.logs = reader.bytes();
  if (!reader.done()) return std::nullopt;
  return std::optional(std::move(record));
}

}  // namespace covey
