#include "store/block/active_segment.h"

#include <algorithm>

#include "base/core/log.h"
#include "base/core/seeded_bug.h"

namespace covey {
namespace {

// After the disk was found full puts are refused at once for so long.
constexpr Duration kFullFor = std::chrono::seconds(1);
constexpr uint64_t kLeftToMetadataShare = 20;  // a 20th of a fast disk
constexpr uint64_t kAmpleSegments = 32;

}  // namespace

ActiveSegment::ActiveSegment(Runtime runtime, SegmentFiles& files, const SegmentOptions& options,
                             Tier tier)
    : runtime_(runtime),
      files_(files),
      options_(options),
      segment_bytes_(options.segment_bytes),
      ballast_(runtime.disk, files.dirs(), segment_bytes_) {
  for (size_t dir = 0; dir < options.dirs.size(); ++dir)
    if (options.tier_of(dir) == tier) dirs_.push_back(dir);
}

Task<Status> ActiveSegment::open(size_t dir) {
  CO_TRY(DiskSpace space, co_await runtime_.disk.space(files_.dirs()[dir]));
  CO_TRY_STATUS(co_await ballast_.open(dir, !needs_no_reserve(space)));
  CO_TRY(space, co_await runtime_.disk.space(files_.dirs()[dir]));
  if (space.free_bytes >= segment_bytes_) tight_ = false;
  co_return Status();
}

// The first put makes the ballast, and then its segment.
bool ActiveSegment::needs_no_reserve(const DiskSpace& space) const {
  return files_.all().empty() && space.free_bytes >= kAmpleSegments * segment_bytes_ &&
         !takes_room_of_rows(space);
}

Task<Status> ActiveSegment::look_for_room() {
  if (files_.all().empty() && !dirs_.empty()) {
    const auto space = co_await runtime_.disk.space(files_.folder(dirs_.front()));
    if (space && needs_no_reserve(*space)) co_return Status();
  }
  co_return co_await ready(kBlockBytesMax, false);
}

bool ActiveSegment::retire_if_failed(size_t dir, const Status& written) {
  if (!written.is(ErrorCode::kIo) || !options_.can_lose(dir)) return false;
  files_.set_failed(dir, written.error());
  return true;
}

void ActiveSegment::found_full() { full_until_ = runtime_.clock.after(kFullFor); }

Task<void> ActiveSegment::freed(size_t dir) {
  // Paid back at once: the next move may need it. Puts wait for it anyway.
  Status restored = co_await ballast_.restore(dir);
  if (!restored)
    log_debug("{}: cannot recreate the reserve file yet: {}", files_.dirs()[dir],
              restored.error().message);
  full_until_ = TimePoint();
}

Task<Status> ActiveSegment::ready(size_t payload_bytes, bool move) {
  if (!move && runtime_.clock.now() < full_until_)
    co_return fail(ErrorCode::kNoSpace,
                   "the data directories are full; delete objects or add capacity");
  size_t needed = kDirectAlign + kRecordHeadBytesMax + payload_bytes + kRecordAlign;
  bool fits = id_ && files_.at(id_).file_bytes == Segment::kGrowing &&
              files_.at(id_).end + needed <= segment_bytes_;
  Status ready;
  if (fits && !move) {  // what is left of a segment made of ballast is compaction's
    const size_t dir = files_.at(id_).dir;
    ready = co_await ballast_.restore(dir);
    fits = !retire_if_failed(dir, ready);
  }
  if (!fits) {
    co_await close();
    ready = co_await next(move);
  }
  if (ready.is(ErrorCode::kNoSpace)) {
    tight_ = true;
    if (!move) found_full();
  }
  co_return ready;
}

Task<void> ActiveSegment::close() {
  if (!id_) co_return;
  Segment& segment = files_.at(id_);
  segment.closed = true;
  id_ = 0;
  std::shared_ptr<File> file = std::move(file_);
  // A file that went missing or was cut must not be filled up with zeros.
  if (segment.file_bytes != Segment::kGrowing) co_return;
  Status cut = co_await file->truncate(segment.end);
  if (!cut)
    log_warn("cannot release the unused space of a finished segment: {}", to_string(cut.error()));
}

// Whether another segment would. The ring limits what a data node gets, but not an arbiter.
bool ActiveSegment::takes_room_of_rows(const DiskSpace& space) const {
  if (!options_.is_arbiter) return false;
  const uint64_t set = options_.capacity_bytes;
  const uint64_t capacity = set == 0 ? space.total_bytes : std::min(set, space.total_bytes);
  uint64_t taken = segment_bytes_;
  for (const auto& [id, segment] : files_.all()) taken += segment.missing ? 0 : segment.end;
  return space.free_bytes < capacity / kArbiterRowsShare + segment_bytes_ ||
         (set > 0 && taken > set - set / kArbiterRowsShare);
}

// In the directory with the most room. A put leaves the ballast alone and needs it there.
Task<Status> ActiveSegment::next(bool move) {
  std::vector<std::pair<uint64_t, size_t>> dirs;  // free bytes, number
  for (const size_t dir : dirs_) {
    if (files_.failed_dirs().contains(dir)) continue;
    auto space = co_await runtime_.disk.space(files_.dirs()[dir]);
    const bool scarce =
        space && space->free_bytes < space->total_bytes / kLeftToMetadataShare + segment_bytes_;
    // The contents of a failed disk must not crowd out the journal.
    const bool refills = dir == 0 && !files_.failed_dirs().empty();
    if (scarce && !move && (refills || (elsewhere_ && elsewhere_()))) continue;
    if (!move && space && takes_room_of_rows(*space)) continue;
    dirs.emplace_back(space ? space->free_bytes : 0, dir);
  }
  std::sort(dirs.rbegin(), dirs.rend());
  Status made =
      fail(ErrorCode::kNoSpace, "the data directories are full; delete objects or add capacity");
  for (const auto& [free_bytes, dir] : dirs) {
    Status tried;
    if (!move) tried = co_await ballast_.restore(dir);
    if (tried) tried = co_await make(dir, false);
    if (!retire_if_failed(dir, tried)) made = std::move(tried);
    if (made) {
      if (!move) tight_ = false;
      co_return made;
    }
  }
  for (const auto& [free_bytes, dir] : dirs) {
    if (!move || !made.is(ErrorCode::kNoSpace) || !ballast_.has(dir)) continue;
    Status tried = co_await make(dir, true);
    if (!retire_if_failed(dir, tried)) made = std::move(tried);
  }
  co_return made;
}

Task<Status> ActiveSegment::make(size_t dir, bool of_ballast) {
  if (files_.failed_dirs().contains(dir))
    co_return fail(ErrorCode::kIo, files_.failed_dirs().at(dir));
  uint64_t id = runtime_.rng.next() | 1;
  while (files_.contains(id)) id = runtime_.rng.next() | 1;
  Segment& segment = files_.add(id);
  segment.dir = dir;
  segment.closed = false;
  std::string final_path = files_.path(id), folder = files_.folder(dir);
  std::string new_path = final_path + ".new";
  Status done;
  if (of_ballast) done = co_await ballast_.take(dir, new_path);
  Disk::Open mode = of_ballast ? Disk::Open::kReadWrite : Disk::Open::kCreate;
  Result<std::unique_ptr<File>> file = fail(ErrorCode::kNoSpace);
  if (done) file = co_await runtime_.disk.open(new_path, mode);
  if (done && !file) done = std::unexpected<Error>(file.error());
  std::vector<Blob> header;
  header.push_back(Blob::own(encode_segment_header(id)));
  if (done) done = co_await (*file)->allocate(segment_bytes_);
  if (done) done = co_await (*file)->write_sync(0, std::move(header));
  if (done) done = co_await runtime_.disk.rename(new_path, final_path);
  if (done) new_path = final_path;
  if (done && !SEEDED_BUG("block-dir-unsynced")) done = co_await runtime_.disk.sync_dir(folder);
  if (!done) {
    files_.remove(id);
    if (file) file->reset();
    Status removed = co_await runtime_.disk.remove(new_path);
    if (!removed) log_debug("cannot remove {}: {}", new_path, to_string(removed.error()));
    co_return done;
  }
  id_ = id;
  file_ = std::move(*file);
  files_.keep_open(id, file_);
  co_return Status();
}

}  // namespace covey
