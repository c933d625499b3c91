#include "store/block/segment_files.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>
#include <array>

#include "base/async/together.h"
#include "base/core/codec.h"
#include "base/core/log.h"
#include "base/core/round.h"
#include "store/block/record_walk.h"
#include "store/meta/keyspace.h"

namespace covey {
namespace {

constexpr size_t kMeasuredPerCall = 512, kMeasuredAtOnce = 4;

// Where the last record from `from` on ends. The walk stops at one that reaches `end`.
Task<Result<uint64_t>> end_of_records(uint64_t segment, File& file, uint64_t from, uint64_t end) {
  uint64_t reached = kSegmentHeaderBytes;
  for (RecordWalk walk(segment, file, from); reached < end;) {
    CO_TRY(const std::optional<RecordWalk::Record> record, co_await walk.next());
    if (!record) break;
    reached = record->head.end_of(record->place.start);
    if (round_up(reached, kDirectAlign) == end) reached = end;  // a large write is filled up
  }
  co_return reached;
}

Task<Status> cut_segment_file(Disk& disk, std::string path, uint64_t size) {
  CO_TRY(const std::unique_ptr<File> file,
         co_await disk.open(std::move(path), Disk::Open::kReadWrite));
  CO_TRY_STATUS(co_await file->truncate(size));
  co_return co_await file->sync();
}

}  // namespace

Task<Result<uint64_t>> written_size(uint64_t segment, uint64_t end, uint64_t segment_bytes,
                                    File& file) {
  if (file.size() < end || (file.size() == end && end != segment_bytes)) co_return file.size();
  constexpr uint64_t kLastRecordWithin = kRecordHeadBytesMax + kBlockBytesMax + 2 * kDirectAlign;
  const uint64_t near_end = end - std::min(end - kSegmentHeaderBytes, kLastRecordWithin);
  CO_TRY(uint64_t written,
         co_await end_of_records(segment, file, round_up(near_end, kRecordAlign), end));
  if (written < near_end) {
    CO_TRY(written, co_await end_of_records(segment, file, kSegmentHeaderBytes, end));
  }
  if (written >= end) co_return file.size();
  // A record whose head is damaged stays.
  CO_TRY(const Blob next, co_await file.read(written, 2 * kDirectAlign));
  co_return next.view().find_first_not_of('\0') == std::string_view::npos ? written : file.size();
}

SegmentFiles::SegmentFiles(Disk& disk, std::vector<std::string> dirs, size_t open_max)
    : disk_(disk), dirs_(std::move(dirs)), open_max_(open_max), activity_(dirs_.size()) {}

std::string SegmentFiles::name(uint64_t segment) {
  std::string name;
  Writer(name).u64_be(segment);
  return hex_encode(name) + ".seg";
}

std::optional<uint64_t> SegmentFiles::id_of(const std::string& name) {
  const auto raw =
      name.size() == 20 && name.ends_with(".seg") ? hex_decode(name.substr(0, 16)) : std::nullopt;
  return raw ? std::optional(Reader(*raw).u64_be()) : std::nullopt;
}

std::string SegmentFiles::path(uint64_t segment) const {
  return folder(segments_.at(segment).dir) + "/" + name(segment);
}

const Segment* SegmentFiles::find(uint64_t segment) const {
  auto found = segments_.find(segment);
  return found == segments_.end() ? nullptr : &found->second;
}

void SegmentFiles::remove(uint64_t segment) {
  segments_.erase(segment);
  unreadable_.erase(segment);
  close(segment);
}

bool SegmentFiles::holds(const BlockPlace& place) const {
  const Segment* segment = find(place.segment);
  return segment && !segment->missing && place.start + place.record_bytes() <= segment->file_bytes;
}

void SegmentFiles::set_missing(uint64_t segment) {
  unreadable_.erase(segment);
  if (!contains(segment) || at(segment).missing) return;
  at(segment).missing = true;
  at(segment).file_bytes = 0;
  close(segment);
  ++changes_;
}

void SegmentFiles::set_failed(size_t dir, const Error& error) {
  if (!failed_dirs_.emplace(dir, error.message).second) return;
  log_error("data directory {} is disabled until the node restarts: {}", dirs_[dir], error.message);
  for (const auto& [id, segment] : segments_)
    if (segment.dir == dir) set_missing(id);
}

void SegmentFiles::set_unreadable(uint64_t segment, const Error& error) {
  if (!contains(segment)) return;
  if (!unreadable_.contains(segment))
    log_error("{}; treating the blocks in this file as missing", error.message);
  set_missing(segment);
  unreadable_[segment] = error.message;
}

Task<Result<uint64_t>> SegmentFiles::usable_bytes(uint64_t segment, std::string path,
                                                  uint64_t segment_bytes) {
  const uint64_t end = at(segment).end;
  CO_TRY(const std::unique_ptr<File> file, co_await disk_.open(path, Disk::Open::kRead));
  CO_TRY(const uint64_t size, co_await written_size(segment, end, segment_bytes, *file));
  // This only frees space and saves the next start a search, so the disk may be read-only.
  if (size < file->size()) (void)co_await cut_segment_file(disk_, std::move(path), size);
  co_return size;
}

Task<Status> SegmentFiles::set_found(uint64_t segment, size_t dir, uint64_t segment_bytes) {
  CHECK(at(segment).missing);  // so compaction does not remove it meanwhile
  Result<uint64_t> size =
      co_await usable_bytes(segment, folder(dir) + "/" + name(segment), segment_bytes);
  if (failed_dirs_.contains(dir)) co_return fail(ErrorCode::kIo, failed_dirs_[dir]);
  Segment& found = at(segment);
  found.dir = dir;
  if (size.is(ErrorCode::kIo)) set_unreadable(segment, size.error());
  CO_TRY(found.file_bytes, std::move(size));
  found.missing = found.searched = false;
  unreadable_.erase(segment);
  ++changes_;
  co_return Status();
}

void SegmentFiles::set_listed(uint64_t segment, size_t dir) {
  Segment& found = at(segment);
  found.dir = dir, found.file_bytes = found.end, found.missing = false;
  unmeasured_.push_back(segment);
  ++changes_;
}

void SegmentFiles::forget_listed() {
  for (const uint64_t segment : std::exchange(unmeasured_, {})) set_missing(segment);
}

Task<Status> SegmentFiles::measure(uint64_t segment, uint64_t segment_bytes) {
  if (!contains(segment) || at(segment).missing) co_return Status();
  const uint64_t end = at(segment).end;
  const Result<uint64_t> size = co_await usable_bytes(segment, path(segment), segment_bytes);
  if (size.is(ErrorCode::kOverloaded)) co_return std::unexpected(size.error());
  if (size.value_or(0) < end) set_missing(segment);
  co_return Status();
}

Task<Status> SegmentFiles::measure_some(Loop& loop, uint64_t segment_bytes) {
  const size_t count = std::min(unmeasured_.size(), kMeasuredPerCall);
  const size_t first = unmeasured_.size() - count;
  auto one = [&](size_t i) { return measure(unmeasured_[first + i], segment_bytes); };
  CO_TRY_STATUS(co_await for_each_at_once(loop, count, kMeasuredAtOnce, one));
  unmeasured_.resize(first);
  co_return Status();
}

uint64_t SegmentFiles::missing_digest() const {
  uint64_t digest = 0;
  for (const auto& [id, segment] : segments_) {
    const std::array<uint64_t, 2> facts{id, segment.file_bytes};
    if (segment.file_bytes < segment.end) digest += XXH3_64bits(facts.data(), sizeof facts);
  }
  return digest;
}

bool SegmentFiles::has_unscanned() const {
  return std::ranges::any_of(segments_, [](const auto& one) {
    return one.second.file_bytes > one.second.end && one.second.file_bytes != Segment::kGrowing;
  });
}

Task<Result<std::shared_ptr<File>>> SegmentFiles::file(uint64_t segment) {
  for (auto it = open_files_.begin(); it != open_files_.end(); ++it) {
    if (it->first != segment) continue;
    open_files_.splice(open_files_.begin(), open_files_, it);
    co_return open_files_.front().second;
  }
  auto is_here = [&] { return contains(segment) && !at(segment).missing; };
  if (!is_here()) co_return fail(ErrorCode::kNotFound, "segment not found");
  // Not for writing: ext4 becomes read-only after an error.
  auto asked = co_await disk_.open(path(segment), Disk::Open::kRead);
  if (asked.is(ErrorCode::kNotFound)) set_missing(segment);
  if (asked.is(ErrorCode::kIo)) {
    if (contains(segment)) note_read_error(at(segment).dir);
    set_unreadable(segment, asked.error());
  }
  CO_TRY(std::unique_ptr<File> opened, std::move(asked));
  if (!is_here()) co_return fail(ErrorCode::kNotFound, "segment not found");
  keep_open(segment, std::move(opened));
  co_return open_files_.front().second;
}

void SegmentFiles::close(uint64_t segment) {
  open_files_.remove_if([&](const auto& open) { return open.first == segment; });
}

void SegmentFiles::note_read_error(size_t dir) {
  suspect_dirs_.insert(dir);
  ++activity_[dir].errors;
}

void SegmentFiles::keep_open(uint64_t segment, std::shared_ptr<File> file) {
  // Concurrent reads may each have opened the file.
  close(segment);
  open_files_.emplace_front(segment, std::move(file));
  if (open_files_.size() > open_max_) open_files_.pop_back();
}

std::string SegmentFiles::row_key(uint64_t segment) {
  std::string key = table_begin(TableId::kSegments);
  Writer(key).u64_be(segment);
  return key;
}

void SegmentFiles::remember(WriteBatch& batch, uint64_t segment) const {
  const Segment& s = segments_.at(segment);
  std::string value;
  Writer w(value);
  w.u64(s.end);
  w.u64(s.used);
  w.u64(s.dead);
  batch.put(row_key(segment), std::move(value));
}

}  // namespace covey
