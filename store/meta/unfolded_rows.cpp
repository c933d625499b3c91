#include "store/meta/unfolded_rows.h"

#include <algorithm>
#include <utility>

#include "base/core/log.h"
#include "base/core/seeded_bug.h"
#include "store/meta/merge_iterator.h"

namespace covey {
namespace {

constexpr Duration kFoldRetryEvery = std::chrono::seconds(2);  // while the disk is full
constexpr Duration kIdleFoldAfter = std::chrono::seconds(15);
constexpr size_t kIdleFoldShare = 16;  // of a full table; single writes cause no fold

class EmptyCursor final : public FoldCursor {
 public:
  void seek(std::string_view /*key*/) override {}
  void next() override {}
  bool valid() const override { return false; }
  std::string_view key() const override { return {}; }
  std::string_view value() const override { return {}; }
  Status status() const override { return {}; }
};

}  // namespace

UnfoldedRows::UnfoldedRows(const KvOptions& options, Runtime runtime, Scope& scope,
                           FoldTarget& target, JournalFiles& files, Journal& journal,
                           JournalUpkeep& upkeep, Durability& durability, Relief& relief,
                           ChangeLog& log)
    : options_(options),
      runtime_(runtime),
      scope_(scope),
      target_(target),
      files_(files),
      journal_(journal),
      upkeep_(upkeep),
      durability_(durability),
      relief_(relief),
      log_(log) {}

Result<std::optional<KvValue>> UnfoldedRows::get(std::string_view key) {
  const MemRow* row = active_->find(key);
  if (!row && folding_) row = folding_->find(key);
  if (row) {
    if (!row->value) return std::optional<KvValue>();
    return std::optional<KvValue>(KvValue{unpacked(key, *row->value), row->version});
  }
  TRY(std::optional<std::string> folded, target_.get(key));
  if (!folded) return std::optional<KvValue>();
  return std::optional<KvValue>(KvValue{unpacked(key, std::move(*folded)), 0});
}

std::string UnfoldedRows::unpacked(std::string_view key, std::string stored) {
  std::string buffer;
  const std::string_view row = templates_.unpack(key, stored, buffer);
  if (row.data() == stored.data()) return stored;
  buffer.resize(row.size());
  return buffer;
}

std::unique_ptr<KvIterator> UnfoldedRows::scan(std::string begin, std::string end) {
  // The scan of a single row that is in memory must not cost a seek.
  const bool is_single =
      end.size() == begin.size() + 1 && end.back() == '\0' && end.starts_with(begin);
  const bool is_unfolded =
      is_single && (active_->find(begin) || (folding_ && folding_->find(begin)));
  std::unique_ptr<FoldCursor> folded =
      is_unfolded ? std::make_unique<EmptyCursor>() : target_.cursor();
  return std::make_unique<MergeIterator>(active_, folding_, std::move(folded), std::move(begin),
                                         std::move(end), templates_, erased_passed_);
}

void UnfoldedRows::apply_journaled(WriteBatch batch, KvVersion version) {
  visible_ = version;
  WriteBatch pages;
  log_.follow(batch, pages);
  apply(std::move(batch), version), apply(std::move(pages), version);
}

void UnfoldedRows::apply(WriteBatch batch, KvVersion version) {
  for (WriteBatch::Op& op : batch.ops())
    active_->set(std::move(op.key), std::move(op.value), version);
}

std::shared_ptr<MemTable> UnfoldedRows::freeze(uint64_t sequence) {
  WriteBatch logs;
  log_.save(sequence, logs);
  apply(std::move(logs), 0);
  replayed_bytes_ = 0;
  return std::exchange(active_, std::make_shared<MemTable>());
}

Task<Status> UnfoldedRows::fold_replayed(FoldPosition covered) {
  // A table that a full disk has refused goes first.
  for (bool is_last = false; !is_last;) {
    is_last = !folding_;
    if (is_last) folding_ = freeze(covered.sequence), position_ = covered;
    std::shared_ptr<const MemTable> table = folding_;
    const Status folded = co_await target_.fold(std::move(table), position_);
    no_space_ = folded.is(ErrorCode::kNoSpace);
    if (!folded) co_return folded;
    folding_.reset();
  }
  co_return Status();
}

void UnfoldedRows::replayed(KvVersion last) {
  visible_ = last;
  if (options_.folds_later) replayed_bytes_ = active_->bytes();
}

// Replayed rows postpone the fold. The replicas compare just these rows after a crash, and a fold
// would both occupy the disk and turn each look-up into a seek.
void UnfoldedRows::start_fold_if_due() {
  if (running_ || durability_.failed()) return;
  // Then the files that a fold releases must serve again: a put leaves the last spare alone.
  const bool no_more_files = upkeep_.no_space() || !files_.wants_spare();
  // On a nearly full disk, deferred writes are refused before the tables reach that size.
  const size_t postponed = replayed_bytes_ > 0 && target_.roomy() ? replayed_bytes_ : 0;
  const size_t table_limit = options_.fold_bytes + std::min(postponed, options_.fold_bytes);
  const uint64_t journal_limit = options_.journal_file_bytes * (postponed > 0 ? 7 : 5) / 2;
  bool due = folding_ ? runtime_.clock.now() >= retry_at_
                      : active_->bytes() >= table_limit ||
                            (no_more_files && files_.spares() <= 1 &&
                             journal_.held_bytes() > options_.journal_file_bytes) ||
                            journal_.held_bytes() > journal_limit;
  if (due) return start_fold();
  if (options_.folds_later && active_->bytes() >= options_.fold_bytes / kIdleFoldShare &&
      !std::exchange(awaits_idle_, true))
    idle_scope_.spawn(fold_when_idle());
}

// Rows that stay in the journal would be folded after the next power cut, when the disk is needed.
Task<void> UnfoldedRows::fold_when_idle() {
  for (KvVersion seen = 0; std::exchange(seen, visible_) != visible_;) {
    const bool goes_on = co_await idle_scope_.sleep(runtime_.clock, kIdleFoldAfter);
    if (!goes_on) co_return;
  }
  awaits_idle_ = false;
  const bool is_worthwhile = active_->bytes() >= options_.fold_bytes / kIdleFoldShare;
  if (is_worthwhile && !running_ && !folding_ && !durability_.failed() && target_.roomy())
    start_fold();
}

Task<void> UnfoldedRows::stop_idle_folds() {
  awaits_idle_ = true;
  idle_scope_.request_stop();
  return idle_scope_.join();
}

void UnfoldedRows::start_fold_for_scans() {
  if (erased_passed_ < options_.fold_erased_passed) return;
  erased_passed_ = 0;
  if (!running_ && !folding_ && !durability_.failed() && target_.roomy()) start_fold();
}

void UnfoldedRows::start_fold() {
  running_ = true;
  scope_.spawn(fold_in_background());
}

Task<void> UnfoldedRows::fold_in_background() {
  co_await runtime_.loop.yield();  // the writer who caused it is not held up
  Status folded = co_await fold_once();
  if (!folded) log_warn("cannot checkpoint the metadata journal: {}", to_string(folded.error()));
  running_ = false;
  ended_.set();
  relief_.post();
}

Task<Status> UnfoldedRows::fold_once() {
  if (!folding_) {
    folding_ = freeze(visible_);
    position_ = {visible_, journal_.generation()};
    co_await templates_.pack(runtime_.loop, *folding_);
  }
  // LMDB never runs ahead of the journal.
  CO_TRY_STATUS(co_await durability_.wait(position_.sequence));
  if (SEEDED_BUG("meta-journal-reused-early")) files_.release_before(position_.generation);
  std::shared_ptr<const MemTable> table = folding_;
  Status folded = co_await target_.fold(std::move(table), position_);
  if (durability_.failed()) co_return durability_.error();
  no_space_ = folded.is(ErrorCode::kNoSpace);
  if (no_space_) {
    retry_at_ = runtime_.clock.after(kFoldRetryEvery);
    co_return folded;
  }
  if (!folded) {
    durability_.stop(folded.error());
    co_return folded;
  }
  folding_.reset();
  erased_passed_ = 0;
  files_.release_before(position_.generation);
  upkeep_.files_released();
  co_return Status();
}

Task<Status> UnfoldedRows::fold() {
  KvVersion wanted = visible_;
  std::shared_ptr<MemTable> table = active_;
  // A fold under way may not hold the newest rows: at most one more is needed after it.
  while (table == active_ ? !active_->empty() || folding_ : folding_ != nullptr) {
    if (durability_.failed()) co_return durability_.error();
    if (running_) {
      ended_.reset();
      co_await ended_.wait();
      continue;
    }
    running_ = true;
    Status folded = co_await fold_once();
    running_ = false;
    ended_.set();
    CO_TRY_STATUS(std::move(folded));
  }
  co_return co_await durability_.wait(wanted);
}

Task<void> UnfoldedRows::folds_ended() {
  while (running_) {
    ended_.reset();
    co_await ended_.wait();
  }
}

}  // namespace covey
