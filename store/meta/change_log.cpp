#include "store/meta/change_log.h"

#include <algorithm>
#include <utility>

#include "base/core/seeded_bug.h"
#include "store/meta/node_rows.h"
#include "store/meta/table_traits.h"

namespace covey {
namespace {

// Change it whenever a batch would give other entries, because a replay must repeat them exactly.
constexpr uint8_t kSavedLogsFormat = 1;
constexpr size_t kLogPrefixBytes = 3;  // of a key: table and partition
constexpr uint64_t kLogBytesPerRow = 64, kLogSparePages = 16;
constexpr size_t kLogPagesTrimmed = 256;  // in one call

std::string log_prefix(PartitionId partition) {
  std::string key = table_begin(TableId::kChangeLog);
  Writer(key).u16_be(static_cast<uint16_t>(partition));
  return key;
}

std::string log_page_key(PartitionId partition, LogPosition end) {
  return log_prefix(partition) + end.encode();
}

}  // namespace

std::string LogPosition::encode() const {
  std::string bytes;
  Writer writer(bytes);
  writer.u64_be(log), writer.u64_be(offset);
  return bytes;
}

LogPosition LogPosition::decode(std::string_view bytes) {
  Reader reader(bytes);
  const LogPosition position{reader.u64_be(), reader.u64_be()};
  return reader.done() ? position : LogPosition();
}

uint64_t ChangeLog::Log::begin() const {
  uint64_t first = end;
  for (const auto& [reader, offset] : readers) first = std::min(first, offset);
  return first;
}

void ChangeLog::follow(const WriteBatch& batch, WriteBatch& rows) {
  for (const WriteBatch::Op& op : batch.ops()) {
    if (!op.value || op.key.size() < kLogPrefixBytes) continue;
    const std::string_view key = op.key;
    const auto table = static_cast<TableId>(key[0]);
    const PartitionId partition = Reader(key.substr(1)).u16_be();
    if (table == TableId::kChangeLog && key.size() == kLogPrefixBytes)
      follow_subscription(partition, *op.value);
    const auto found = is_replicated(table) ? logs_.find(partition) : logs_.end();
    if (found == logs_.end()) continue;
    Log& log = found->second;
    const size_t before = log.tail.size();
    Writer writer(log.tail);
    writer.varint(1 + key.size() - kLogPrefixBytes), writer.u8(static_cast<uint8_t>(table));
    writer.raw(key.substr(kLogPrefixBytes));
    log.end += log.tail.size() - before;
    if (log.tail.size() >= page_bytes) store_tail(partition, log, rows);
  }
}

void ChangeLog::store_tail(PartitionId partition, Log& log, WriteBatch& rows) {
  if (log.tail.empty()) return;
  rows.put(log_page_key(partition, {log.id, log.end}), std::exchange(log.tail, {}));
}

bool ChangeLog::subscribe(PartitionId partition, const NodeId& reader, LogPosition from) {
  const bool continues = contains(partition, from);
  Log& log = logs_[partition];
  while (log.id == 0) log.id = rng_.next();
  has_pages_ = true;
  const bool is_new =
      log.readers.insert_or_assign(reader, continues ? from.offset : log.end).second;
  if (!is_new || SEEDED_BUG("changelog-subscription-lost")) return continues;
  // The note exists only in the journal. If it is refused, a crash costs a full comparison.
  WriteBatch note;
  note.put(log_prefix(partition), std::string(reader.view()) + end(partition).encode());
  note.erase(log_prefix(partition));
  (void)kv_.write_deferred(std::move(note));
  return continues;
}

void ChangeLog::follow_subscription(PartitionId partition, std::string_view note) {
  const auto reader = NodeId::from_bytes(note.substr(0, NodeId::kSize));
  if (!reader) return;
  const LogPosition at = LogPosition::decode(note.substr(NodeId::kSize));
  if (end(partition) != at) logs_[partition] = {at.log, at.offset, {}, {}};
  logs_[partition].readers.emplace(*reader, at.offset);
}

bool ChangeLog::contains(PartitionId partition, LogPosition position) const {
  const auto found = logs_.find(partition);
  if (found == logs_.end()) return false;
  const Log& log = found->second;
  return (position.log == log.id || SEEDED_BUG("changelog-any-id")) &&
         log.begin() <= position.offset && position.offset <= log.end;
}

LogPosition ChangeLog::end(PartitionId partition) const {
  const auto found = logs_.find(partition);
  return found == logs_.end() ? LogPosition() : LogPosition{found->second.id, found->second.end};
}

Result<ChangeLog::Page> ChangeLog::read(PartitionId partition, LogPosition from, LogPosition to,
                                        size_t limit) {
  if (contains(partition, from) && contains(partition, to)) {
    Result<Page> page = read_pages(partition, from, to, limit);
    if (!page.is(ErrorCode::kCorrupt) || SEEDED_BUG("changelog-damage-kept")) return page;
    // Its readers would otherwise fail at the same page forever.
    logs_.erase(partition);
  }
  return fail(ErrorCode::kStale, "the requested entries are no longer in the change log");
}

Result<ChangeLog::Page> ChangeLog::read_pages(PartitionId partition, LogPosition from,
                                              LogPosition to, size_t limit) const {
  const Log& log = logs_.at(partition);
  Page page{{}, {log.id, from.offset}};
  uint64_t& offset = page.next.offset;
  while (offset < to.offset && limit > 0) {
    const auto stored = kv_.scan(log_page_key(partition, {log.id, offset + 1}),
                                 log_page_key(partition, {log.id, log.end + 1}));
    if (!stored->valid()) {
      TRY_STATUS(stored->status());
    }
    const std::string_view entries = stored->valid() ? stored->value() : log.tail;
    const uint64_t page_end =
        stored->valid() ? LogPosition::decode(stored->key().substr(kLogPrefixBytes)).offset
                        : log.end;
    if (page_end - offset > entries.size())
      return fail(ErrorCode::kCorrupt, "a page of the change log is missing");
    Reader reader(entries.substr(entries.size() - (page_end - offset)));
    for (; offset < std::min(page_end, to.offset) && limit > 0; --limit) {
      const std::string_view place = reader.bytes();
      if (place.empty()) return fail(ErrorCode::kCorrupt, "cannot decode the change log");
      page.places.emplace(place);
      offset = page_end - static_cast<uint64_t>(entries.end() - place.end());
    }
  }
  return page;
}

bool ChangeLog::discard_all() {
  if (logs_.empty()) return false;
  logs_.clear();
  WriteBatch saved;  // also gives the fold something to write
  saved.erase(node_row_key(kChangeLogsRow));
  (void)kv_.write_unlogged(std::move(saved));
  return true;
}

std::vector<PartitionId> ChangeLog::partitions() const {
  std::vector<PartitionId> all;
  all.reserve(logs_.size());
  for (const auto& [partition, log] : logs_) all.push_back(partition);
  return all;
}

void ChangeLog::keep_readers(PartitionId partition, const std::vector<NodeId>& readers,
                             uint64_t rows) {
  const auto found = logs_.find(partition);
  if (found == logs_.end()) return;
  Log& log = found->second;
  std::erase_if(log.readers, [&](const auto& reader) {
    return std::ranges::count(readers, reader.first) == 0 ||
           log.end - reader.second > kLogBytesPerRow * rows + kLogSparePages * page_bytes;
  });
  if (log.readers.empty()) logs_.erase(found);
}

Result<WriteBatch> ChangeLog::unneeded_pages() const {
  WriteBatch batch;
  const auto page = kv_.scan(table_begin(TableId::kChangeLog), table_end(TableId::kChangeLog));
  while (page->valid() && batch.ops().size() < kLogPagesTrimmed) {
    const PartitionId partition = Reader(page->key().substr(1)).u16_be();
    const LogPosition page_end = LogPosition::decode(page->key().substr(kLogPrefixBytes));
    if (contains(partition, {page_end.log, page_end.offset - 1})) {
      page->seek(log_page_key(partition, {page_end.log, UINT64_MAX}));
    } else {
      batch.erase(std::string(page->key()));
      page->next();
    }
  }
  TRY_STATUS(page->status());
  return batch;
}

Task<Result<bool>> ChangeLog::trim() {
  if (!has_pages_) co_return false;
  CO_TRY(WriteBatch batch, co_await kv_.read([this] { return unneeded_pages(); }));
  const bool more = batch.ops().size() == kLogPagesTrimmed;
  if (batch.empty()) {
    has_pages_ = !logs_.empty();
    co_return false;
  }
  CO_TRY_STATUS(kv_.write_unlogged(std::move(batch)));
  co_return more;
}

void ChangeLog::save(uint64_t sequence, WriteBatch& rows) {
  if (logs_.empty()) {
    if (std::exchange(is_saved_, false)) rows.erase(node_row_key(kChangeLogsRow));
    return;
  }
  std::string value;
  Writer saved(value);
  saved.u8(kSavedLogsFormat), saved.u64(sequence), saved.varint(logs_.size());
  for (auto& [partition, log] : logs_) {
    store_tail(partition, log, rows);
    saved.varint(partition), saved.u64(log.id), saved.varint(log.end);
    saved.varint(log.readers.size());
    for (const auto& [reader, offset] : log.readers) saved.raw(reader.view()), saved.varint(offset);
  }
  rows.put(node_row_key(kChangeLogsRow), std::move(value));
  is_saved_ = true;
}

Status ChangeLog::restore(uint64_t sequence) {
  TRY(const std::optional<KvValue> row, kv_.get(node_row_key(kChangeLogsRow)));
  is_saved_ = row.has_value();
  if (!row) return {};
  Reader saved(row->bytes);
  if (saved.u8() != kSavedLogsFormat) return {};
  // An older release folds without saving the logs.
  if (saved.u64() != sequence && !SEEDED_BUG("changelog-any-fold")) return {};
  for (uint64_t logs = saved.varint(); logs > 0 && saved.ok(); --logs) {
    Log& log = logs_[static_cast<PartitionId>(saved.varint())];
    log.id = saved.u64(), log.end = saved.varint();
    for (uint64_t readers = saved.varint(); readers > 0 && saved.ok(); --readers) {
      const NodeId reader = NodeId::from_bytes(saved.raw(NodeId::kSize)).value_or(NodeId());
      log.readers[reader] = saved.varint();
    }
  }
  if (!saved.done()) logs_.clear();
  return {};
}

}  // namespace covey
