#include "store/meta/journal_recovery.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/core/seeded_bug.h"

namespace covey {

Task<Status> JournalRecovery::load(std::optional<FoldPosition> position) {
  const uint64_t first_needed = position ? position->generation : 1;
  last_sequence_ = position ? position->sequence : files_.options().first_sequence - 1;
  CO_TRY_STATUS(co_await files_.load(first_needed));
  Status whole = check_chain(position, first_needed);
  if (!whole && files_.options().until_damage) {
    damage_ = whole.error().message;
    std::vector<JournalFile>& closed = files_.closed();
    size_t sound = 0;
    while (sound < closed.size() && closed[sound].header.generation == first_needed + sound)
      ++sound;
    closed.erase(closed.begin() + static_cast<std::ptrdiff_t>(sound), closed.end());
    co_return Status();
  }
  co_return whole;
}

Status JournalRecovery::check_chain(std::optional<FoldPosition> position,
                                    uint64_t first_needed) const {
  const JournalOptions& options = files_.options();
  const std::vector<JournalFile>& closed = files_.closed();
  // The last generation is always in use: a copy of it is no end.
  bool open_one = !closed.empty() && !closed.back().path.starts_with(options.archive_dir + "/");
  if (options.keep_all && !open_one)
    return fail(
        ErrorCode::kCorrupt,
        fmt::format("the active journal file, which contains the latest writes, is missing from {}",
                    options.dir));
  if (closed.empty() && position)
    return fail(
        ErrorCode::kCorrupt,
        fmt::format(
            "no journal file of generation {} or later was found in {} (is the disk mounted?); {}",
            first_needed, options.dir, kRebuildAdvice));
  for (size_t i = 0; i < closed.size(); ++i) {
    if (closed[i].header.generation != first_needed + i)
      return fail(ErrorCode::kCorrupt,
                  fmt::format("the journal file of generation {} is missing or damaged in {}; {}",
                              first_needed + i, options.dir, kRebuildAdvice));
  }
  return {};
}

// The records of file i end at `at`: is that where they ended when they were written?
Status JournalRecovery::settle_end(std::string_view bytes, size_t at, size_t i) const {
  const JournalFile& file = files_.closed()[i];
  for (size_t later = at; later < bytes.size(); later += kJournalSectorBytes) {
    auto record = decode_record(bytes, later, file.header);
    if (record && record->first_sequence > last_sequence_)
      return fail(
          ErrorCode::kCorrupt,
          fmt::format("{} is damaged at byte {}, and acknowledged records follow at byte {}; {}",
                      file.path, at, later, kRebuildAdvice));
  }
  if (i + 1 < files_.closed().size() &&
      files_.closed()[i + 1].header.first_sequence > last_sequence_ + 1)
    return fail(
        ErrorCode::kCorrupt,
        fmt::format("{} ends at sequence {}, but the next file starts at {}; {}", file.path,
                    last_sequence_, files_.closed()[i + 1].header.first_sequence, kRebuildAdvice));
  return {};
}

Task<Status> JournalRecovery::replay(size_t i, std::function<void(uint64_t, WriteBatch)> apply) {
  if (files_.options().until_damage && !damage_.empty()) co_return Status();
  Status replayed = co_await replay_file(i, apply);
  if (!replayed.is(ErrorCode::kCorrupt) || !files_.options().until_damage) co_return replayed;
  damage_ = replayed.error().message;
  co_return Status();
}

Task<Status> JournalRecovery::replay_file(size_t i,
                                          std::function<void(uint64_t, WriteBatch)>& apply) {
  JournalFile& file = files_.closed()[i];
  CO_TRY(Blob blob, co_await file.file->read(0, file.file->size()));
  std::string_view bytes = blob.view();
  if (file.header.first_sequence > last_sequence_ + 1)
    co_return fail(
        ErrorCode::kCorrupt,
        fmt::format("{} starts at sequence {}, but the last known sequence is {}; {}", file.path,
                    file.header.first_sequence, last_sequence_, kRebuildAdvice));
  size_t at = kJournalHeaderBytes;
  uint64_t expected = file.header.first_sequence;
  while (auto record = decode_record(bytes, at, file.header)) {
    if (record->first_sequence != expected) break;
    std::string_view payload = record->payload;
    for (uint32_t n = 0; n < record->batches; ++n, ++expected) {
      std::optional<WriteBatch> batch = decode_batch(payload);
      if (!batch)
        co_return fail(ErrorCode::kCorrupt,
                       fmt::format("{} contains a malformed batch at byte {}; {}", file.path, at,
                                   kRebuildAdvice));
      if (expected > last_sequence_) {
        last_sequence_ = expected;
        apply(expected, std::move(*batch));
      }
    }
    at += record->padded_bytes;
  }
  file.used = at;
  CO_TRY_STATUS(settle_end(bytes, at, i));
  // With keep_all the files belong to another process, or to the node that is being rebuilt.
  if (files_.options().keep_all || SEEDED_BUG("meta-replayed-unsynced")) co_return Status();
  // The last records may be only in the page cache. They must be durable before a fold starts, or
  // a power loss could leave part of a batch. After a failed sync the kernel considers the pages
  // clean, so they are written again.
  std::vector<Blob> pieces;
  pieces.push_back(blob.slice(0, at));
  co_return co_await file.file->write_sync(0, std::move(pieces));
}

}  // namespace covey
