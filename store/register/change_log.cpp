#include "store/register/change_log.h"

#include <algorithm>

#include "base/core/seeded_bug.h"
#include "store/register/entry.h"

namespace covey {
namespace {

constexpr size_t kLogTailPagesMax = 8;  // while the store refuses them
constexpr uint64_t kLogBytesPerRow = 64, kLogSparePages = 16;
constexpr size_t kLogPagesTrimmed = 256;  // in one call

std::string log_page_key(PartitionId partition, LogPosition end) {
  return register_store_prefix(TableId::kChangeLog, partition) + end.encode();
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

void ChangeLog::add(TableId table, PartitionId partition, std::string_view key) {
  const auto found = logs_.find(partition);
  if (found == logs_.end()) return;
  Log& log = found->second;
  const size_t before = log.tail.size();
  Writer writer(log.tail);
  writer.varint(1 + key.size()), writer.u8(static_cast<uint8_t>(table)), writer.raw(key);
  log.end += log.tail.size() - before;
  if (log.tail.size() < page_bytes || store_tail(partition, log)) return;
  if (log.tail.size() > kLogTailPagesMax * page_bytes) logs_.erase(found);
}

Status ChangeLog::store_tail(PartitionId partition, Log& log) {
  if (log.tail.empty()) return {};
  WriteBatch batch;
  batch.put(log_page_key(partition, {log.id, log.end}), log.tail);
  TRY_STATUS(kv_.write_unlogged(std::move(batch)));
  log.tail.clear();
  has_pages_ = true;
  return {};
}

bool ChangeLog::subscribe(PartitionId partition, const NodeId& reader, LogPosition from) {
  const bool continues = contains(partition, from);
  Log& log = logs_[partition];
  while (log.id == 0) log.id = ++last_id_;
  log.readers[reader] = continues ? from.offset : log.end;
  return continues;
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
        stored->valid() ? LogPosition::decode(stored->key().substr(kStorePrefixBytes)).offset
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
    const LogPosition page_end = LogPosition::decode(page->key().substr(kStorePrefixBytes));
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

Status ChangeLog::save(Writer& record) {
  record.varint(logs_.size());
  for (auto& [partition, log] : logs_) {
    TRY_STATUS(store_tail(partition, log));
    record.varint(partition), record.u64(log.id), record.varint(log.end);
    record.varint(log.readers.size());
    for (const auto& [reader, offset] : log.readers)
      record.raw(reader.view()), record.varint(offset);
  }
  return {};
}

void ChangeLog::restore(Reader& record) {
  for (uint64_t logs = record.varint(); logs > 0 && record.ok(); --logs) {
    Log& log = logs_[static_cast<PartitionId>(record.varint())];
    log.id = record.u64(), log.end = record.varint();
    for (uint64_t readers = record.varint(); readers > 0 && record.ok(); --readers) {
      const NodeId reader = NodeId::from_bytes(record.raw(NodeId::kSize)).value_or(NodeId());
      log.readers[reader] = record.varint();
    }
  }
}

}  // namespace covey
