#include "store/meta/journal_files.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/core/check.h"
#include "base/core/log.h"
#include "base/core/round.h"
#include "base/core/seeded_bug.h"

namespace covey {

JournalFiles::JournalFiles(Disk& disk, JournalOptions options)
    : disk_(disk),
      options_(std::move(options)),
      archive_(disk, options_.keep_all ? std::string() : options_.archive_dir) {}

// Opens every journal file of a folder; in the journal's own, those without a header become spares.
Task<Status> JournalFiles::open_folder(std::string dir, bool foreign,
                                       std::vector<JournalFile>& used) {
  auto listed = co_await disk_.list(dir);
  if (foreign && listed.is(ErrorCode::kNotFound)) co_return Status();
  CO_TRY(std::vector<std::string> names, std::move(listed));
  std::vector<std::pair<std::string, Blob>> headless;
  for (std::string& name : names) {
    if (!name.starts_with("journal-") || name.ends_with(".new")) continue;
    uint64_t number = std::strtoull(name.c_str() + 8, nullptr, 10);
    if (!foreign) next_name_ = std::max(next_name_, number + 1);
    JournalFile found;
    found.path = dir + "/" + name;
    found.foreign = foreign;
    Disk::Open mode = options_.keep_all ? Disk::Open::kRead : Disk::Open::kReadWrite;
    CO_TRY(found.file, co_await disk_.open(found.path, mode));
    CO_TRY(Blob start, co_await found.file->read(0, 2 * kJournalSectorBytes));
    CO_TRY(std::optional<JournalHeader> header, decode_journal_header(start.view()));
    if (header) {
      found.header = *header;
      // An earlier generation that came so far has written everything before.
      const uint64_t late = round_down(options_.file_bytes / 8 * 7, kJournalSectorBytes);
      CO_TRY(const Blob sector, co_await found.file->read(late, kJournalSectorBytes));
      if (sector.view().find_first_not_of('\0') != std::string_view::npos) found.written = late;
      last_generation_ = std::max(last_generation_, header->generation);
      used.push_back(std::move(found));
      continue;
    }
    headless.emplace_back(found.path, start);
    if (foreign && !options_.keep_all) to_remove_.push_back(found.path);  // a spare, never used
    if (foreign || options_.keep_all) continue;
    if (found.file->size() < options_.file_bytes) {
      Status allocated = co_await found.file->allocate(options_.file_bytes);
      if (!allocated && !allocated.is(ErrorCode::kNoSpace)) co_return allocated;
      if (!allocated) continue;
      CO_TRY_STATUS(co_await found.file->sync());
    }
    spares_.push_back(std::move(found));
  }
  for (auto& [path, start] : headless) {
    if (options_.until_damage || !claims_later_generation(start.view(), last_generation_)) continue;
    co_return fail(ErrorCode::kCorrupt,
                   fmt::format("the header of {} is damaged; {}", path, kRebuildAdvice));
  }
  co_return Status();
}

Task<Status> JournalFiles::load(uint64_t first_needed) {
  CO_TRY_STATUS(co_await disk_.make_dir(options_.dir));
  CO_TRY_STATUS(co_await archive_.open());
  std::vector<JournalFile> used;
  CO_TRY_STATUS(co_await open_folder(options_.dir, false, used));
  for (const std::string& dir : options_.other_dirs) {
    CO_TRY_STATUS(co_await open_folder(dir, true, used));
  }
  std::stable_sort(used.begin(), used.end(), [](const JournalFile& a, const JournalFile& b) {
    return a.header.generation < b.header.generation;
  });
  released_before_ = first_needed;
  for (JournalFile& file : used) {
    uint64_t generation = file.header.generation;
    bool twice = !closed_.empty() && closed_.back().header.generation == generation;
    if (generation >= first_needed && !twice) {
      closed_.push_back(std::move(file));
    } else if (options_.keep_all || twice) {
      if (!options_.keep_all && file.foreign) to_remove_.push_back(file.path);
    } else if (!archive_.has(generation)) {
      retired_.push_back(std::move(file));
    } else if (file.foreign) {
      to_remove_.push_back(file.path);  // once its rows are safe elsewhere
    } else {
      spares_.push_back(std::move(file));
    }
  }
  // A file of another size (the setting was changed) is read once more, then replaced.
  std::erase_if(spares_, [&](JournalFile& f) { return f.file->size() < options_.file_bytes; });
  co_return Status();
}

Task<Status> JournalFiles::settle_found() {
  if (spares_.empty()) {
    CO_TRY_STATUS(co_await make_spare());
  }
  if (!SEEDED_BUG("meta-dir-unsynced")) {
    CO_TRY_STATUS(co_await disk_.sync_dir(options_.dir));
  }
  co_return Status();
}

Task<Status> JournalFiles::begin_next(uint64_t used, uint64_t first_sequence, uint32_t salt) {
  CHECK(!spares_.empty());
  auto next = std::make_unique<JournalFile>(std::move(spares_.front()));
  spares_.erase(spares_.begin());
  next->header.generation = last_generation_ + 1;
  next->header.first_sequence = first_sequence;
  next->header.salt = salt;
  std::vector<Blob> pieces;
  pieces.push_back(Blob::own(encode_journal_header(next->header)));
  CO_TRY_STATUS(co_await next->file->write_sync(0, std::move(pieces)));
  if (current_) {
    current_->used = used;
    closed_.push_back(std::move(*current_));
  }
  last_generation_ = next->header.generation;
  current_ = std::move(next);
  co_return Status();
}

Task<Status> JournalFiles::make_spare() {
  std::string name = fmt::format("journal-{:06}", next_name_++);
  // A file left by a crash while it was made is found by load(); names are not used twice.
  CO_TRY(std::unique_ptr<File> file, co_await disk_.open(path(name), Disk::Open::kCreate));
  Status made = co_await file->allocate(options_.file_bytes);
  if (made) {
    CO_TRY_STATUS(co_await file->sync());
    if (!SEEDED_BUG("meta-dir-unsynced")) made = co_await disk_.sync_dir(options_.dir);
  }
  if (!made) {
    file.reset();
    CO_TRY_STATUS(co_await disk_.remove(path(name)));
    co_return made;
  }
  JournalFile spare;
  spare.path = path(name);
  spare.file = std::move(file);
  spares_.push_back(std::move(spare));
  co_return Status();
}

bool JournalFiles::wants_spare() const {
  return spares_.size() < options_.spares_wanted &&
         spares_.size() + closed_.size() + retired_.size() + 1 < options_.files_max;
}

void JournalFiles::release_before(uint64_t generation) {
  released_before_ = std::max(released_before_, generation);
  recycle();
}

size_t JournalFiles::held() const {
  size_t files = 0;
  for (const JournalFile& file : closed_) files += file.header.generation >= released_before_;
  return files;
}

const JournalFile* JournalFiles::next_to_archive() const {
  for (const std::vector<JournalFile>* files : {&retired_, &closed_})
    for (const JournalFile& file : *files)
      if (!archive_.has(file.header.generation)) return &file;
  return nullptr;
}

uint64_t JournalFiles::first_unarchived() const {
  const JournalFile* file = next_to_archive();
  if (file) return file->header.generation;
  return current_ ? current_->header.generation : last_generation_ + 1;
}

Task<Status> JournalFiles::archive_next() {
  const JournalFile* file = next_to_archive();
  CHECK(file);
  // The entry may move meanwhile; the open file stays until it is archived.
  CO_TRY_STATUS(co_await archive_.add(*file->file, file->path, file->header, file->used));
  recycle();
  co_return Status();
}

void JournalFiles::skip_archiving() {
  const JournalFile* file = next_to_archive();
  CHECK(file);
  archive_.skip(file->header.generation);
  recycle();
}

void JournalFiles::recycle() {
  if (options_.keep_all) return;
  for (std::vector<JournalFile>* files : {&retired_, &closed_}) {
    while (!files->empty() && files->front().header.generation < released_before_ &&
           archive_.has(files->front().header.generation)) {
      JournalFile file = std::move(files->front());
      files->erase(files->begin());
      bool usable = !file.foreign && file.file->size() >= options_.file_bytes;
      if (usable)
        spares_.push_back(std::move(file));
      else
        to_remove_.push_back(std::move(file.path));
    }
  }
}

Task<void> JournalFiles::remove_foreign() {
  CHECK(!options_.keep_all || to_remove_.empty());
  std::vector<std::string> paths = std::exchange(to_remove_, {});
  for (std::string& path : paths) {
    std::string name = path;
    Status removed = co_await disk_.remove(std::move(path));
    if (!removed && !removed.is(ErrorCode::kNotFound))
      log_warn("cannot remove obsolete file {}: {}", name, to_string(removed.error()));
  }
}

}  // namespace covey
