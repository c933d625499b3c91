#include "store/meta/lmdb_compaction.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdio>
#include <cstring>
#include <utility>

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
  if (folded) folded = co_await copy_->fold(std::move(rows), position);
  follows_ = folded.has_value();
  followed_ = std::move(folded);
}

Task<Status> LmdbCompaction::copy_all(AfterStep after_step) {
  auto open = [this, options = LmdbOptions{.map_bytes = lmdb_.options_.map_bytes}] {
    remove_copy_of(lmdb_.file_);
    return Lmdb::open(lmdb_.file_ + kCopyEnding, options, lmdb_.writer_);
  };
  CO_TRY(copy_, co_await lmdb_.writer_.run(std::move(open)));
  follows_ = true;
  while (true) {
    co_await lmdb_.turn_.acquire();
    const Result<bool> is_last = co_await copy_some();
    lmdb_.turn_.release();
    if (!is_last) co_return tl::unexpected<Error>(is_last.error());
    if (*is_last) co_return Status();
    CO_TRY_STATUS(co_await after_step(bytes_));
  }
}

// Each step has a reader of its own. True: it was the last one. REQUIRES: it has the turn.
Task<Result<bool>> LmdbCompaction::copy_some() {
  if (!followed_) co_return tl::unexpected<Error>(followed_.error());
  CO_TRY(const std::optional<FoldPosition> position, lmdb_.position());
  if (!position) co_return fail(ErrorCode::kOverloaded, "no metadata has been folded yet");
  CO_TRY(LmdbReader reader, lmdb_.readers_->acquire());
  auto rows = std::make_shared<MemTable>();
  auto from = std::make_unique<LmdbCursor>(lmdb_, std::move(reader), [] {});
  std::function<void()> read = [this, &from, &rows] {
    for (from->seek(next_key_); from->valid() && rows->bytes() < kCompactStepBytes; from->next())
      rows->set(std::string(from->key()), std::string(from->value()), 0);
    if (from->valid()) next_key_ = from->key();
  };
  co_await lmdb_.aside(std::move(read));
  CO_TRY_STATUS(from->status());
  const bool is_last = !from->valid();
  from.reset();
  const uint64_t before = copy_->space().used_bytes;
  CO_TRY_STATUS(co_await copy_->fold(std::move(rows), *position));
  bytes_ += std::max(before, copy_->space().used_bytes) - before;
  if (!is_last) co_return false;
  follows_ = false;
  CO_TRY_STATUS(compare_counts());
  CO_TRY_STATUS(co_await take_place());
  co_return true;
}

// A damaged page can hide rows from a cursor, but not from LMDB's count.
Status LmdbCompaction::compare_counts() {
  TRY(const LmdbReaders::State old, lmdb_.readers_->shared());
  TRY(const LmdbReaders::State copy, copy_->readers_->shared());
  const uint64_t counted = old->map.rows.entries + old->map.longs.entries;
  const uint64_t copied = copy->map.rows.entries + copy->map.longs.entries;
  if (copied == counted) return {};
  return fail(ErrorCode::kCorrupt,
              fmt::format("{} has {} rows, but {} were found in it: covey repair start",
                          lmdb_.file_, counted, copied));
}

// Both files have the same rows and position, so a power cut may leave either.
Task<Status> LmdbCompaction::take_place() {
  Lmdb &lmdb = lmdb_, &copy = *copy_;
  Status synced;
  auto rename = [&from = copy.file_, &to = lmdb.file_, &synced]() -> Status {
    if (std::rename(from.c_str(), to.c_str()) != 0)
      return fail(ErrorCode::kIo, fmt::format("cannot rename {}: {}", from, std::strerror(errno)));
    // The lock file holds nothing that outlives the process.
    (void)std::rename((from + "-lock").c_str(), (to + "-lock").c_str());
    synced = sync_lmdb_folder(to);
    return {};
  };
  lmdb.moving_ = true;
  const Status renamed = co_await lmdb.writer_.run(std::move(rename));
  lmdb.moving_ = false;
  if (!renamed) co_return renamed;
  co_await lmdb.readers_ended();
  std::swap(lmdb.env_, copy.env_), std::swap(lmdb.databases_, copy.databases_);
  std::swap(lmdb.options_.map_bytes, copy.options_.map_bytes), std::swap(lmdb.space_, copy.space_);
  std::swap(lmdb.readers_, copy.readers_), std::swap(lmdb.spent_, copy.spent_);
  std::swap(lmdb.paths_, copy.paths_);  // they keep the old file open
  lmdb.residency_ = {};
  lmdb.folder_synced_ = synced;
  co_return synced;
}

}  // namespace covey
