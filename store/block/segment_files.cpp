#include "store/block/segment_files.h"

#include <algorithm>

#include "base/core/codec.h"
#include "base/core/log.h"
#include "store/meta/keyspace.h"

namespace covey {
namespace {

constexpr size_t kOpenFilesMax = 128;

}  // namespace

SegmentFiles::SegmentFiles(Disk& disk, std::vector<std::string> dirs)
    : disk_(disk), dirs_(std::move(dirs)) {}

std::string SegmentFiles::name(uint64_t segment) {
  std::string name;
  Writer(name).u64_be(segment);
  return hex_encode(name) + ".seg";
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
  open_files_.remove_if([&](const auto& open) { return open.first == segment; });
}

Task<Result<std::shared_ptr<File>>> SegmentFiles::file(uint64_t segment) {
  for (auto it = open_files_.begin(); it != open_files_.end(); ++it) {
    if (it->first != segment) continue;
    open_files_.splice(open_files_.begin(), open_files_, it);
    co_return open_files_.front().second;
  }
  if (!segments_.contains(segment)) co_return fail(ErrorCode::kNotFound, "the segment is gone");
  CO_TRY(std::unique_ptr<File> opened, co_await disk_.open(path(segment), Disk::Open::kReadWrite));
  open_files_.emplace_front(segment, std::shared_ptr<File>(std::move(opened)));
  if (open_files_.size() > kOpenFilesMax) open_files_.pop_back();
  co_return open_files_.front().second;
}

void SegmentFiles::keep_open(uint64_t segment, std::shared_ptr<File> file) {
  open_files_.emplace_front(segment, std::move(file));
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

Task<Result<bool>> SegmentFiles::find_deleted(size_t dir, std::function<bool(uint64_t)> active) {
  // Only those whose file has its name by now; compaction forgets a segment before its file goes.
  std::vector<uint64_t> expected;
  for (const auto& [id, segment] : segments_)
    if (segment.dir == dir && (segment.closed || active(id))) expected.push_back(id);
  auto names = co_await disk_.list(folder(dir));
  if (!names)
    co_return fail(names.code(), names.error().message + ": is the disk of " + dirs_[dir] +
                                     " mounted? Mount it and start the node again");
  bool any = false;
  for (uint64_t id : expected) {
    auto segment = segments_.find(id);
    if (segment == segments_.end() || std::binary_search(names->begin(), names->end(), name(id)))
      continue;
    if (!segment->second.deleted) log_error("somebody deleted {}", path(id));
    segment->second.deleted = true;
    open_files_.remove_if([id](const auto& open) { return open.first == id; });
    any |= segment->second.dead < segment->second.used;
  }
  co_return any;
}

}  // namespace covey
