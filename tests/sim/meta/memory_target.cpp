#include "tests/sim/meta/memory_target.h"

#include <iterator>

#include "base/core/ids.h"
#include "store/meta/damaged_row.h"

namespace covey {
namespace {

constexpr size_t kFewRowsPerTransaction = 16;  // small, so that crashes fall between transactions
constexpr size_t kRowsAhead = 8;
// Rows go cold quickly, so that loads often have to wait. But a real page stays much longer, and so
// does one that was loaded for a later look-up.
constexpr Duration kColdForLoadAfter = std::chrono::seconds(2);
constexpr Duration kColdAfter = std::chrono::minutes(3);

std::unexpected<Error> damaged_row(std::string_view key) {
  return fail(ErrorCode::kCorrupt,
              "metadata row " + hex_encode(key.substr(0, 64)) + ": its checksum does not match",
              kDamagedRow);
}

class MemoryCursor : public FoldCursor {
 public:
  explicit MemoryCursor(const MemoryRows& rows, PageCache* cache = nullptr)
      : rows_(rows), cache_(cache), at_(rows_.rows.end()) {}
  void seek(std::string_view key) override { at_ = rows_.rows.lower_bound(key), touch(false); }
  void next() override { ++at_, touch(true); }
  bool valid() const override { return !cold_ && at_ != rows_.rows.end() && !damaged(); }
  std::string_view key() const override { return at_->first; }
  std::string_view value() const override { return at_->second; }
  Status status() const override {
    if (cold_) return row_is_cold();
    if (at_ != rows_.rows.end() && damaged()) return damaged_row(at_->first);
    return {};
  }

 private:
  bool damaged() const { return rows_.damaged.contains(at_->first); }
  void touch(bool reads_on) {
    cold_ = cold_ || (cache_ && at_ != rows_.rows.end() && !cache_->touch(at_->first, reads_on));
  }

  const MemoryRows& rows_;
  PageCache* cache_;
  bool cold_ = false;
  std::map<std::string, std::string, std::less<>>::const_iterator at_;
};

// Of a copy of the rows, backwards, because a scan promises no order.
class MemoryScan : public FoldCheck {
 public:
  MemoryScan(const MemoryRows& rows, RowSink each)
      : rows_(rows), each_(std::move(each)), at_(rows_.rows.rbegin()) {}
  Result<bool> step(uint64_t bytes) override {
    for (uint64_t read = 0; read < bytes && at_ != rows_.rows.rend(); ++at_) {
      if (rows_.damaged.contains(at_->first)) return damaged_row(at_->first);
      each_(at_->first, at_->second);
      read += at_->first.size() + at_->second.size();
    }
    return at_ == rows_.rows.rend();
  }

 private:
  const MemoryRows rows_;
  RowSink each_;
  decltype(MemoryRows::rows)::const_reverse_iterator at_;
};

}  // namespace

bool PageCache::touch(const std::string& row, bool reads_on) {
  const auto used = used_.find(row);
  const bool is_cold =
      used == used_.end() || clock_.now() - used->second > (cold_ ? kColdForLoadAfter : kColdAfter);
  if (is_cold && cold_) {
    cold_->push_back({row, 0, reads_on});
    return false;
  }
  if (is_cold) on_blocked(row);
  bring(row);
  return true;
}

Task<void> MemoryTarget::load(ColdRow row) {
  co_await seek();
  auto at = rows_.rows.lower_bound(row.key);
  for (size_t n = row.reads_on ? kRowsAhead : 1; n > 0 && at != rows_.rows.end(); --n, ++at)
    cache->bring(at->first);
}

Result<std::optional<std::string>> MemoryTarget::get(std::string_view key) {
  auto row = rows_.rows.lower_bound(key);
  if (cache && row != rows_.rows.end() && !cache->touch(row->first, false)) return row_is_cold();
  if (row != rows_.rows.end() && rows_.damaged.contains(row->first)) return damaged_row(row->first);
  if (row != rows_.rows.end() && row->first == key) return std::optional<std::string>(row->second);
  if (row != rows_.rows.begin() && rows_.damaged.contains(std::prev(row)->first))
    return damaged_row(std::prev(row)->first);
  return std::optional<std::string>();
}

std::unique_ptr<FoldCursor> MemoryTarget::cursor() {
  return std::make_unique<MemoryCursor>(rows_, cache ? &*cache : nullptr);
}

Task<Status> MemoryTarget::next_transaction() {
  if (pace) {
    co_await pace();
  } else {
    co_await loop_.yield();
  }
  if (dead_ && dead_()) co_return fail(ErrorCode::kIo, "the machine lost power");
  if (rows_.full) co_return fail(ErrorCode::kNoSpace, "memory target: full");
  co_return Status();
}

Task<Status> MemoryTarget::fold(std::shared_ptr<const MemTable> rows, FoldPosition position) {
  size_t in_transaction = 0;
  for (auto& [key, row] : rows->rows()) {
    if (in_transaction++ % kFewRowsPerTransaction == 0) {
      CO_TRY_STATUS(co_await next_transaction());
    }
    rows_.damaged.erase(key);
    if (row.value)
      rows_.rows[key] = *row.value;
    else
      rows_.rows.erase(key);
    if (!cache) continue;
    // The writer has read the page, and with it the row that follows.
    cache->bring(key);
    if (const auto next = rows_.rows.upper_bound(key); next != rows_.rows.end())
      cache->bring(next->first);
  }
  co_await loop_.yield();
  if (dead_ && dead_()) co_return fail(ErrorCode::kIo, "the machine lost power");
  rows_.position = position;
  co_return Status();
}

Result<std::unique_ptr<FoldCheck>> MemoryTarget::scan(RowSink each) {
  return std::make_unique<MemoryScan>(rows_, std::move(each));
}

Task<void> MemoryTarget::aside(std::function<void()> work) {
  co_await loop_.yield();
  work();
}

}  // namespace covey
