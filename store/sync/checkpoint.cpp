#include "store/sync/checkpoint.h"

#include "base/core/codec.h"
#include "base/core/log.h"
#include "base/core/seeded_bug.h"
#include "store/meta/node_rows.h"

namespace covey {
namespace {

std::string cursors_row_key(PartitionId partition) {
  std::string key = node_row_key(kCursorsRows);
  Writer(key).u16_be(static_cast<uint16_t>(partition));
  return key;
}

}  // namespace

Status Checkpoint::read_cursors(bool adopts) {
  const std::string prefix = node_row_key(kCursorsRows);
  const auto row = deps_.kv.scan(prefix, prefix_end(prefix));
  for (; row->valid(); row->next()) {
    const PartitionId partition = Reader(row->key().substr(prefix.size())).u16_be();
    rows_[partition] = row->value();
    if (adopts) deps_.cursors.restore(partition, row->value());
  }
  return row->status();
}

Task<Status> Checkpoint::restore() {
  const bool matches = deps_.segments.watch().uses_checkpoint();
  CO_TRY_STATUS(read_cursors(matches));
  if (!matches) {
    // This node may have lost or regained blocks, which its readers learn from the missing logs.
    if (change_log_of(deps_.kv).discard_all()) deps_.segments.saved().note_unlogged();
    co_return Status();
  }
  log_info("skipping the index scan: the segment files match the last checkpoint");
  for (const PartitionId partition : deps_.cursors.partitions(deps_.topology.self()))
    deps_.checks.inherit(partition);
  // A checkpoint is valid for one start, and power often fails twice in a row. save() tries again.
  if (deps_.segments.saved().write_checkpoint())
    (void)co_await deps_.kv.durable(deps_.kv.visible_version());
  co_return Status();
}

Status Checkpoint::write_cursors() {
  std::map<PartitionId, std::string> rows = deps_.cursors.save([this](PartitionId partition) {
    return deps_.changed_blocks.has_cursor(partition) || SEEDED_BUG("checkpoint-keeps-incomplete");
  });
  for (const auto& [partition, row] : rows_) rows.try_emplace(partition);
  for (auto& [partition, row] : rows) {
    const auto stored = rows_.find(partition);
    if (stored != rows_.end() && stored->second == row) continue;
    WriteBatch batch;
    batch.use_reserve();  // a row that says too much must be replaced on a full disk, too
    row.empty() ? batch.erase(cursors_row_key(partition))
                : batch.put(cursors_row_key(partition), row);
    TRY_STATUS(deps_.kv.write_deferred(std::move(batch)));
    if (row.empty()) {
      rows_.erase(partition);
    } else {
      rows_[partition] = std::move(row);
    }
  }
  return {};
}

Status Checkpoint::write_if_sound() {
  TRY_STATUS(write_cursors());
  if (deps_.segments.saved().has_checkpoint()) return {};
  const SegmentWatch& watch = deps_.segments.watch();
  // The scan at a start is what reports the blocks of missing files again, also to a layout change.
  const bool is_settled = !deps_.topology.layout()->joint() && deps_.checks.gaps().lacking.empty();
  if (!watch.is_counted() || (!is_settled && watch.lacks_files()))
    return fail(ErrorCode::kUnavailable, "segment files have changed or are missing");
  return deps_.segments.saved().write_checkpoint();
}

Task<Status> Checkpoint::save() {
  const KvVersion first = deps_.kv.visible_version();
  Status saved = co_await deps_.segments.saved().prepare_checkpoint();
  if (saved) saved = write_if_sound();
  if (deps_.kv.visible_version() == first) co_return saved;
  CO_TRY_STATUS(co_await deps_.kv.durable(deps_.kv.visible_version()));
  co_return saved;
}

}  // namespace covey
