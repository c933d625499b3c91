#include "store/meta/lmdb_compaction.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <utility>

#include "base/core/human.h"
#include "base/os/mounts.h"
#include "store/meta/lmdb_cursor.h"
#include "store/meta/lmdb_env.h"
#include "store/meta/lmdb_paths.h"

namespace covey {
namespace {

constexpr const char* kCopyEnding = ".compact";
// A fold waits for one step, whose pages may all be cold.
constexpr size_t kCompactStepBytes = kMiB;

}  // namespace

void LmdbCompaction::remove_copy_of(const std::string& file) {
  for (const char* ending : {"", "-lock", ".new", ".new-lock"})
    (void)std::remove((file + kCopyEnding + ending).c_str());
}

Task<Status> LmdbCompaction::run(AfterStep after_step) {
  if (!is_possible(lmdb_))
    co_return fail(ErrorCode::kOverloaded, "the metadata is being checked or compacted");
  lmdb_.compaction_ = this;
  const Status done = co_await copy_all(std::move(after_step));
  co_await lmdb_.turn_.acquire();
  follows_ = false;
  lmdb_.turn_.release();
  // To free a large file takes long.
  std::function<void()> drop = [this] {
    copy_.reset();
    remove_copy_of(lmdb_.file_);
  };
  co_await lmdb_.aside(std::move(drop));
  lmdb_.compaction_ = nullptr;
  co_return done;
}

Task<void> LmdbCompaction::follow(std::shared_ptr<const MemTable> rows, FoldPosition position,
                                  Status folded) {
  if (!follows_) co_return;
  // LMDB fills its pages only while rows come at the end, so later rows wait for their step.
  std::optional<std::string> end_key = next_key_;
  if (folded) folded = co_await copy_->fold_here(std::move(rows), position, std::move(end_key));
  follows_ = folded.has_value();
  followed_ = std::move(folded);
}

// Blocks.
Result<std::unique_ptr<Lmdb>> LmdbCompaction::open_copy(uint64_t map_bytes) const {
  const std::string& file = lmdb_.file_;
  std::error_code error;
  if (std::filesystem::is_symlink(file, error) || mount_of(standing(file)).point == standing(file))
    return fail(ErrorCode::kInvalid, file +
                                         " cannot be compacted because it is a symbolic link or "
                                         "mount point; link or mount its directory instead");
  remove_copy_of(file);
  return Lmdb::open(file + kCopyEnding, {.map_bytes = map_bytes}, lmdb_.writer_);
}

Task<Status> LmdbCompaction::copy_all(AfterStep after_step) {
  auto open = [this, map_bytes = lmdb_.options_.map_bytes] { return open_copy(map_bytes); };
  CO_TRY(copy_, co_await lmdb_.writer_.run(std::move(open)));
  follows_ = true;
  while (true) {
    co_await lmdb_.turn_.acquire();
    const Result<Step> step = co_await copy_some();
    lmdb_.turn_.release();
    if (!step) co_return std::unexpected<Error>(step.error());
    if (*step == Step::kDone) co_return Status();
    while (*step == Step::kBehindCursor && lmdb_.long_cursor_) {
      lmdb_.reader_gone_.reset();
      co_await lmdb_.reader_gone_.wait();
    }
    CO_TRY_STATUS(co_await after_step(bytes_));
  }
}

// Each step has a reader of its own. REQUIRES: it has the turn.
Task<Result<LmdbCompaction::Step>> LmdbCompaction::copy_some() {
  if (!followed_) co_return std::unexpected<Error>(followed_.error());
  CO_TRY(const std::optional<FoldPosition> position, lmdb_.position());
  if (!position) co_return fail(ErrorCode::kOverloaded, "no metadata has been checkpointed yet");
  CO_TRY(LmdbReader reader, lmdb_.readers_->acquire());
  auto rows = std::make_shared<MemTable>();
  auto from = std::make_unique<LmdbCursor>(lmdb_, std::move(reader), [] {});
  std::function<void()> read = [this, &from, &rows] {
    for (from->seek(next_key_); from->valid() && rows->bytes() < kCompactStepBytes; from->next())
      rows->set(std::string(from->key()), std::string(from->value()), 0);
    if (!rows->empty()) next_key_ = rows->rows().rbegin()->first + '\0';
  };
  co_await lmdb_.aside(std::move(read));
  CO_TRY_STATUS(from->status());
  const bool is_last = !from->valid();
  from.reset();
  const uint64_t before = copy_->space().used_bytes;
  CO_TRY_STATUS(co_await copy_->fold(std::move(rows), *position));
  bytes_ += std::max(before, copy_->space().used_bytes) - before;
  if (!is_last) co_return Step::kMore;
  if (lmdb_.long_cursor_) co_return Step::kBehindCursor;  // a snapshot or check may end first
  follows_ = false;
  CO_TRY_STATUS(compare_counts());
  CO_TRY_STATUS(co_await take_place());
  co_return Step::kDone;
}

// A damaged page can hide rows from a cursor, but not from LMDB's count.
Status LmdbCompaction::compare_counts() {
  TRY(const LmdbReaders::State old, lmdb_.readers_->shared());
  TRY(const LmdbReaders::State copy, copy_->readers_->shared());
  const uint64_t counted = old->map.rows.entries + old->map.longs.entries;
  const uint64_t copied = copy->map.rows.entries + copy->map.longs.entries;
  if (copied == counted) return {};
  return fail(ErrorCode::kCorrupt,
              fmt::format("{} should have {}, but the scan found {}; run `covey repair start`",
                          lmdb_.file_, human_count(counted, "row"), copied));
}

// Both files have the same rows and position, so a power cut may leave either.
Task<Status> LmdbCompaction::take_place() {
  Lmdb &lmdb = lmdb_, &copy = *copy_;
  auto replace = [&from = copy.file_, &to = lmdb.file_] { return replace_lmdb_file(from, to); };
  is_replacing_ = true;
  const LmdbReplaced replaced = co_await lmdb.writer_.run(std::move(replace));
  if (replaced.status) co_await lmdb.readers_ended();
  is_replacing_ = false;
  if (replaced.is_in_doubt)
    lmdb.file_in_doubt_ = fail(ErrorCode::kIo, replaced.status.error().message);
  if (!replaced.status) co_return replaced.status;
  std::swap(lmdb.env_, copy.env_), std::swap(lmdb.databases_, copy.databases_);
  std::swap(lmdb.options_.map_bytes, copy.options_.map_bytes), std::swap(lmdb.space_, copy.space_);
  std::swap(lmdb.readers_, copy.readers_), std::swap(lmdb.spent_, copy.spent_);
  std::swap(lmdb.paths_, copy.paths_);  // they keep the old file open
  lmdb.residency_ = {};
  co_return Status();
}

}  // namespace covey
