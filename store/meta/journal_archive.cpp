#include "store/meta/journal_archive.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/core/round.h"
#include "base/core/text.h"

namespace covey {
namespace {

constexpr std::string_view kArchivePrefix = "journal-";
constexpr size_t kGenerationDigits = 16;
// Written and synced at a time, so that the journal's own syncs come in between.
constexpr size_t kCopyStepBytes = 1 << 20;

// Copies the header and the valid records among the first `size` bytes. Returns where they end.
Task<Result<size_t>> copy_records(File& from, File& to, JournalHeader header, size_t size) {
  size_t copied = 0, end = kJournalHeaderBytes;
  uint64_t expected = header.first_sequence;
  for (size_t window = kCopyStepBytes;;) {
    const size_t first = copied;
    CO_TRY(const Blob bytes, co_await from.read(first, std::min(window, size - first)));
    while (auto record = decode_record(bytes.view(), end - first, header)) {
      if (record->first_sequence != expected) break;
      expected += record->batches;
      end += record->padded_bytes;
    }
    const bool last = first + window >= size;
    const size_t valid = std::min(end, first + bytes.size());
    for (const size_t until = last ? valid : round_down(valid, kDirectAlign); copied < until;) {
      std::vector<Blob> piece;
      piece.push_back(bytes.slice(copied - first, std::min(kCopyStepBytes, until - copied)));
      const size_t at = std::exchange(copied, copied + piece.front().size());
      CO_TRY_STATUS(co_await to.write_sync(at, std::move(piece)));
    }
    if (last) co_return valid;
    if (copied == first) window *= 2;  // the next record is longer, or invalid
  }
}

}  // namespace

std::string archive_name(uint64_t generation) {
  return fmt::format("{}{:0{}x}", kArchivePrefix, generation, kGenerationDigits);
}

std::optional<uint64_t> archived_generation(std::string_view name) {
  if (name.size() != kArchivePrefix.size() + kGenerationDigits || !name.starts_with(kArchivePrefix))
    return std::nullopt;
  return parse_number<uint64_t, 16>(name.substr(kArchivePrefix.size()));
}

Task<Status> JournalArchive::open() {
  if (dir_.empty()) co_return Status();
  CO_TRY_STATUS(co_await disk_.make_dir(dir_));
  CO_TRY(std::vector<std::string> names, co_await disk_.list(dir_));
  through_ = 0;
  for (const std::string& name : names) {
    if (auto generation = archived_generation(name)) {
      through_ = std::max(through_, *generation);
    } else if (name.ends_with(".new")) {  // a copy that was not finished
      CO_TRY_STATUS(co_await disk_.remove(dir_ + "/" + name));
    }
  }
  co_return Status();
}

Task<Status> JournalArchive::add(File& file, std::string name, JournalHeader header,
                                 uint64_t used) {
  const std::string to = dir_ + "/" + archive_name(header.generation);
  std::string fresh = to + ".new";
  Status gone = co_await disk_.remove(fresh);
  if (!gone && !gone.is(ErrorCode::kNotFound)) co_return gone;
  CO_TRY(std::unique_ptr<File> copy, co_await disk_.open(fresh, Disk::Open::kCreate));
  const size_t size = used != 0 ? used : file.size();
  Result<size_t> end = co_await copy_records(file, *copy, header, size);
  copy.reset();
  if (end && used != 0 && *end != used)
    end = fail(ErrorCode::kCorrupt,
               fmt::format("cannot archive {}: the file is damaged at byte {}", name, *end));
  if (!end) {
    (void)co_await disk_.remove(fresh);
    co_return std::unexpected<Error>(std::move(end).error());
  }
  CO_TRY_STATUS(co_await disk_.rename(std::move(fresh), to));
  CO_TRY_STATUS(co_await disk_.sync_dir(dir_));
  through_ = std::max(through_, header.generation);
  co_return Status();
}

void JournalArchive::skip(uint64_t generation) {
  through_ = generation;
  after_skipped_ = through_ + 1;
}

}  // namespace covey
