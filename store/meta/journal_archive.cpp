#include "store/meta/journal_archive.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/core/text.h"

namespace covey {
namespace {

constexpr std::string_view kArchivePrefix = "journal-";
constexpr size_t kGenerationDigits = 16;
// Written and synced at a time, so that the journal's own syncs come in between.
constexpr size_t kCopyStepBytes = 1 << 20;

// Where the valid records of a file's bytes end.
size_t records_end(std::string_view bytes, const JournalHeader& header) {
  size_t at = kJournalHeaderBytes;
  uint64_t expected = header.first_sequence;
  while (auto record = decode_record(bytes, at, header)) {
    if (record->first_sequence != expected) break;
    expected += record->batches;
    at += record->padded_bytes;
  }
  return at;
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
  CO_TRY(Blob bytes, co_await file.read(0, used != 0 ? used : file.size()));
  const size_t end = records_end(bytes.view(), header);
  if (used != 0 && end != used)
    co_return fail(ErrorCode::kCorrupt,
                   fmt::format("{} is damaged at byte {}: it is not kept", name, end));
  std::string fresh = to + ".new";
  Status gone = co_await disk_.remove(fresh);
  if (!gone && !gone.is(ErrorCode::kNotFound)) co_return gone;
  CO_TRY(std::unique_ptr<File> copy, co_await disk_.open(fresh, Disk::Open::kCreate));
  Status written;
  for (size_t at = 0; at < end && written; at += kCopyStepBytes) {
    std::vector<Blob> piece;
    piece.push_back(bytes.slice(at, std::min(kCopyStepBytes, end - at)));
    written = co_await copy->write_sync(at, std::move(piece));
  }
  copy.reset();
  if (!written) {
    (void)co_await disk_.remove(fresh);
    co_return written;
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
