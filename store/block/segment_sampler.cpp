#include "store/block/segment_sampler.h"

#include <algorithm>

#include "base/core/round.h"
#include "base/core/seeded_bug.h"
#include "store/block/block_loads.h"
#include "store/block/record_walk.h"

namespace covey {
namespace {

// About a second on a hard disk. A disk of which a quarter is damaged passes once in 100 samples.
constexpr size_t kSampledBlocks = 16;
constexpr int kSampleSearchesMax = 3;  // in one segment: a read may fail once, or in garbage
// A random position may lie this far inside a live record. Encrypted blocks exceed kBlockBytes.
constexpr uint64_t kSampledRecordBytesMax = 2 * kBlockBytes;

}  // namespace

uint64_t SegmentSampler::live_bytes(uint64_t id) const {
  const Segment* segment = files_.find(id);
  return !segment || segment->missing ? 0 : segment->used - std::min(segment->used, segment->dead);
}

// The active segment comes first, because it is the one that an older copy of the disk lacks.
std::vector<uint64_t> SegmentSampler::choose_segments(size_t dir) {
  std::vector<uint64_t> chosen, closed;
  uint64_t bytes = 0;
  for (const auto& [id, segment] : files_.all()) {
    const uint64_t live = segment.dir == dir ? live_bytes(id) : 0;
    if (live > 0) (segment.closed ? closed : chosen).push_back(id);
    bytes += live;
  }
  while (chosen.size() < kSampledBlocks && !closed.empty()) {
    std::swap(closed[rng_.below(closed.size())], closed.back());
    chosen.push_back(closed.back());
    closed.pop_back();
  }
  for (size_t i = 0; chosen.size() < std::min<uint64_t>(kSampledBlocks, bytes / kBlockBytes); ++i)
    chosen.push_back(uint64_t{chosen[i]});
  return chosen;
}

Task<Result<SegmentSampler::Sample>> SegmentSampler::sample(size_t dir) {
  Sample sample;
  if (SEEDED_BUG("block-sample-unread")) co_return sample;
  for (const uint64_t segment : choose_segments(dir)) {
    if (live_bytes(segment) == 0) continue;
    CO_TRY_STATUS(co_await sample_segment(segment, sample));
    if (sample.damage.empty()) continue;
    files_.note_read_error(dir);
    break;
  }
  co_return sample;
}

Task<Status> SegmentSampler::sample_segment(uint64_t segment, Sample& sample) {
  const std::string path = files_.path(segment);
  const uint64_t end = files_.at(segment).end;
  const uint64_t expected = std::min(end, files_.at(segment).file_bytes);
  files_.close(segment);  // an open file can be read after it was replaced or unmounted
  auto opened = co_await files_.file(segment);
  if (opened.is(ErrorCode::kIo)) sample.damage = opened.error().message;
  // SegmentWatch has the blocks of a missing file repaired.
  if (opened.is(ErrorCode::kIo) || opened.is(ErrorCode::kNotFound)) co_return Status();
  CO_TRY(const std::shared_ptr<File> file, std::move(opened));
  const Result<uint64_t> size = co_await written_size(segment, end, options_.segment_bytes, *file);
  if (size && *size < expected) {
    files_.set_missing(segment);  // SegmentWatch finds it again, with the size that it has now
    sample.damage = path + " is truncated";
    co_return Status();
  }
  const uint64_t changes = files_.changes();
  const bool is_counted = watch_.is_counted();
  for (int searches = 1;; ++searches) {
    Result<std::optional<BlockKey>> found = co_await find_block(segment, *file, expected);
    if (found && *found) co_return co_await verify(**found, sample);
    if (live_bytes(segment) == 0) co_return Status();
    if (!found && !found.is(ErrorCode::kIo)) co_return std::unexpected(std::move(found).error());
    if (!found && searches < kSampleSearchesMax) continue;
    // The search ended at `end`, so it cannot have met the records that were appended meanwhile.
    if (found && live_bytes(segment) <= files_.at(segment).end - end)
      co_return fail(ErrorCode::kUnavailable, "the sampled blocks were deleted or moved meanwhile");
    if (found && (!is_counted || changes != files_.changes()))
      co_return fail(ErrorCode::kUnavailable, "segment files have changed and are being rescanned");
    sample.damage = found ? path + " is missing previously written records" : found.error().message;
    co_return Status();
  }
}

// The first live record behind a random position, or else in the whole file. nullopt: the search
// has passed more bytes without one than the segment has garbage, so records are destroyed.
// Errors: kIo (of the file), kUnavailable (of the index).
Task<Result<std::optional<BlockKey>>> SegmentSampler::find_block(uint64_t segment, File& file,
                                                                 uint64_t end) {
  const uint64_t live_before = live_bytes(segment);
  const auto is_explained = [&](uint64_t from, uint64_t to) {
    const uint64_t live = std::min({live_before, live_bytes(segment), end});
    return to - from <= end - live + kSampledRecordBytesMax;
  };
  const uint64_t random = std::max(round_down(rng_.below(end), kRecordAlign), kSegmentHeaderBytes);
  for (const uint64_t from : {random, uint64_t{kSegmentHeaderBytes}}) {
    for (RecordWalk walk(segment, file, from, &File::read_once, end);;) {
      CO_TRY(const std::optional<RecordWalk::Record> record, co_await walk.next());
      if (!is_explained(from, record ? record->place.start : end)) co_return std::nullopt;
      if (!record) break;
      const BlockKey key{record->head.home, record->head.id};
      const Result<std::optional<BlockPlace>> place = co_await read_place(index_, key);
      if (!place) co_return fail(ErrorCode::kUnavailable, place.error().message);
      if (*place == record->place) co_return key;
    }
  }
  co_return std::nullopt;
}

Task<Status> SegmentSampler::verify(BlockKey key, Sample& sample) {
  auto record = co_await reader_.read_record(key);
  sample.good_blocks += record.has_value();
  if (record || record.is(ErrorCode::kNotFound)) co_return Status();
  if (!record.is(ErrorCode::kIo) && !record.is(ErrorCode::kCorrupt))
    co_return std::unexpected(std::move(record).error());
  sample.damage = "cannot read a block: " + record.error().message;
  co_return Status();
}

}  // namespace covey
