#include "store/meta/row_sorter.h"

#include <algorithm>
#include <utility>

#include "base/core/limits.h"
#include "store/meta/crc32c.h"

namespace covey {
namespace {

// Each write is synced, because one sync of a whole run would hold up the journal's.
constexpr size_t kRunWriteBytes = 2 * kMiB;
constexpr uint64_t kRunReadBytesMin = 16 * kKiB, kRunReadBytesMax = 2 * kMiB;

}  // namespace

void RowSorter::add(std::string_view key, std::string_view value) {
  // Growing the string near the limit would need twice the memory.
  if (rows_.size() > memory_bytes_ / 8) rows_.reserve(memory_bytes_ + memory_bytes_ / 4);
  order_.push_back(static_cast<uint32_t>(rows_.size()));
  append_row(rows_, key, value);
}

SnapshotRow RowSorter::row_at(uint32_t offset) const {
  std::string_view rest = std::string_view(rows_).substr(offset);
  return take_row(rest).value_or(SnapshotRow{});
}

void RowSorter::sort() {
  std::ranges::sort(order_, {}, [this](uint32_t offset) { return row_at(offset).key; });
}

RowSorter::Rows RowSorter::take_from_memory(size_t bytes) {
  Rows rows;
  for (; taken_ < order_.size() && rows.payload.size() < bytes; ++rows.count) {
    const SnapshotRow row = row_at(order_[taken_++]);
    append_row(rows.payload, row.key, row.value);
  }
  return rows;
}

Task<Status> RowSorter::spill() {
  if (!file_) {
    (void)co_await disk_.remove(path_);
    CO_TRY(file_, co_await disk_.open(path_, Disk::Open::kCreate));
    CO_TRY_STATUS(co_await disk_.remove(path_));
  }
  Run run;
  run.at = run.end = runs_.empty() ? 0 : runs_.back().end;
  run.written_crc = run.read_crc = kCrc32cStart;
  while (taken_ < order_.size()) {
    std::string payload = take_from_memory(kRunWriteBytes).payload;
    run.written_crc = crc32c_extend(run.written_crc, payload);
    const uint64_t at = std::exchange(run.end, run.end + payload.size());
    std::vector<Blob> pieces;
    pieces.push_back(Blob::own(std::move(payload)));
    CO_TRY_STATUS(co_await file_->write_sync(at, std::move(pieces)));
  }
  runs_.push_back(std::move(run));
  rows_.clear(), order_.clear(), taken_ = 0;
  co_return Status();
}

Task<Status> RowSorter::begin_merge() {
  if (runs_.empty()) co_return Status();
  CO_TRY_STATUS(co_await spill());
  rows_.shrink_to_fit(), order_.shrink_to_fit();
  for (Run& run : runs_) {
    CO_TRY_STATUS(co_await advance(run));
  }
  co_return Status();
}

// Puts the run on the heap with its next row, if it has one.
Task<Status> RowSorter::advance(Run& run) {
  const uint64_t share =
      std::clamp(memory_bytes_ / runs_.size(), kRunReadBytesMin, kRunReadBytesMax);
  std::optional<SnapshotRow> row;
  while (!(row = take_row(run.rest)) && run.at < run.end && run.rest.size() < kPieceBytesMax) {
    CO_TRY(const Blob read, co_await file_->read(run.at, std::min(share, run.end - run.at)));
    if (read.size() == 0) break;
    run.at += read.size();
    run.read_crc = crc32c_extend(run.read_crc, read.view());
    run.buffer = std::string(run.rest).append(read.view());
    run.rest = run.buffer;
  }
  if (row) {
    run.row = *row;
    heap_.push_back(&run);
    std::ranges::push_heap(heap_, comes_later);
  } else if (!run.rest.empty() || run.at != run.end || run.read_crc != run.written_crc) {
    co_return fail(ErrorCode::kCorrupt, path_ + " failed verification after it was written");
  }
  co_return Status();
}

Task<Result<RowSorter::Rows>> RowSorter::next(size_t bytes) {
  Rows rows = take_from_memory(bytes);
  for (; !heap_.empty() && rows.payload.size() < bytes; ++rows.count) {
    std::ranges::pop_heap(heap_, comes_later);
    Run& run = *heap_.back();
    heap_.pop_back();
    append_row(rows.payload, run.row.key, run.row.value);
    CO_TRY_STATUS(co_await advance(run));
  }
  co_return std::move(rows);
}

}  // namespace covey
