#include "store/block/segment_writer.h"

#include "base/core/log.h"
#include "base/core/round.h"
#include "base/core/seeded_bug.h"

namespace covey {
namespace {

constexpr size_t kGroupBytesMax = 16 * kMiB;
constexpr size_t kWaitingMax = 1024;

}  // namespace

SegmentWriter::SegmentWriter(const SegmentOptions& options, Clock& clock, Scope& scope, Kv& kv,
                             SegmentFiles& files, BlockIndex& index, ActiveSegment& active)
    : options_(options),
      clock_(clock),
      scope_(scope),
      kv_(kv),
      files_(files),
      index_(index),
      active_(active) {}

SegmentWriter::~SegmentWriter() { CHECK(!writing_); }

Task<Status> SegmentWriter::put(BlockKey key, BlockOwner owner, Blob payload, WriteBatch batch,
                                std::vector<uint32_t> chunk_crcs) {
  CHECK(payload.size() <= kBlockBytesMax);
  if (failed_) co_return fail(ErrorCode::kIo, "the disk has failed");
  Status allowed;
  bool is_stored = false;
  co_await kv_.load([&] {
    allowed = index_.may_be_stored(key.id.version);
    is_stored = index_.has_record(key);
  });
  CO_TRY_STATUS(std::move(allowed));
  if (waiting_.size() >= kWaitingMax)
    co_return fail(ErrorCode::kOverloaded, "too many blocks are waiting to be written to disk");
  // Sent twice: it is on the disk already.
  if (is_stored) co_return kv_.write_deferred(std::move(batch));
  Pending pending{key, std::move(owner), std::move(payload), std::move(batch), false, {}, {}};
  pending.chunk_crcs = std::move(chunk_crcs);
  co_return co_await append(pending);
}

Task<Status> SegmentWriter::make_room() {
  if (failed_) co_return fail(ErrorCode::kIo, "the disk has failed");
  if (waiting_.size() >= kWaitingMax)
    co_return fail(ErrorCode::kOverloaded, "too many blocks are waiting to be written to disk");
  Pending pending{};
  pending.only_room = true;
  co_return co_await append(pending);
}

Task<Status> SegmentWriter::move(BlockKey key, BlockOwner owner, Blob payload, MovedBy by) {
  Pending pending{key, std::move(owner), std::move(payload), {}, true, {}, {}};
  pending.compacts = by == MovedBy::kCompaction;
  if (pending.compacts) pending.batch.use_reserve();
  co_return co_await append(pending);
}

// Beside the puts, compaction moves one batch and store/erasure one block at a time.
Level SegmentWriter::waiting() const {
  return {"blocks_for_disk", waiting_.size(), kWaitingMax + kRecordsMovedAtOnce + 1};
}

Task<Status> SegmentWriter::append(Pending& pending) {
  if (closed_)
    co_return fail(ErrorCode::kUnavailable, "this node is stopping and no longer accepts blocks");
  waiting_.push_back(&pending);
  if (!writing_) {
    writing_ = true;
    scope_.spawn(write_groups());
  }
  co_await pending.done.wait();
  // The node goes on without a folder. To the callers, kNotFound would mean that the block is gone.
  if (pending.status.is(ErrorCode::kNotFound))
    co_return fail(ErrorCode::kIo,
                   "a data directory is missing: " + pending.status.error().message);
  co_return std::move(pending.status);
}

// Compaction and others never share a group: they may use different space.
std::vector<SegmentWriter::Pending*> SegmentWriter::next_group() {
  std::vector<Pending*> group;
  size_t bytes = 0;
  const bool compacts = waiting_.front()->compacts;
  while (!waiting_.empty() && !waiting_.front()->only_room &&
         waiting_.front()->compacts == compacts &&
         (group.empty() || bytes + waiting_.front()->payload.size() <= kGroupBytesMax)) {
    bytes += waiting_.front()->payload.size();
    group.push_back(waiting_.front());
    waiting_.pop_front();
  }
  return group;
}

Task<void> SegmentWriter::write_groups() {
  while (!waiting_.empty()) {
    if (waiting_.front()->only_room) {
      Pending* asked = waiting_.front();
      waiting_.pop_front();
      Status ready = fail(ErrorCode::kIo, "the disk has failed");
      if (!failed_) ready = co_await active_.look_for_room();
      note_active();
      if (ready.is(ErrorCode::kIo)) disk_failed(ready.error());
      asked->status = std::move(ready);
      asked->done.set();
      continue;
    }
    co_await write_group(next_group());
  }
  writing_ = false;
}

// One contiguous write and one sync for the records of a group that fit into the active segment;
// the rest go to the next. A large one is aligned, so that the disk can take it directly.
Task<void> SegmentWriter::write_group(std::vector<Pending*> group) {
  size_t next = 0;
  while (next < group.size()) {
    Status ready = fail(ErrorCode::kIo, "the disk has failed");
    // After a failed sync nobody knows what the next one would say.
    if (!failed_) {
      const DiskWaits::Timer timer(options_.waits, active_.folder(), DiskWaits::Kind::kWrite);
      ready = co_await active_.ready(group[next]->payload.size(), group[next]->compacts);
    }
    note_active();
    if (ready.is(ErrorCode::kIo)) disk_failed(ready.error());
    if (!ready) {
      for (; next < group.size(); ++next) {
        group[next]->status = ready;
        group[next]->done.set();
      }
      co_return;
    }
    size_t bytes = 0;
    // Small bodies stay in the page cache, because reading them back costs a seek for each.
    for (size_t i = next; i < group.size(); ++i)
      if (group[i]->payload.size() > kInlineBytesMax) bytes += group[i]->payload.size();
    bool large = bytes >= options_.align_from_bytes;
    uint64_t begin = files_.at(active_.id()).end;
    if (large) begin = round_up(begin, kDirectAlign);
    uint64_t end = begin;
    std::vector<Blob> pieces;
    std::vector<BlockPlace> places;
    size_t first = next;
    for (; next < group.size(); ++next) {
      Pending& p = *group[next];
      RecordHead head =
          make_record(active_.id(), p.key.id, p.owner, p.key.home, p.payload.view(), p.chunk_crcs);
      if (next > first && head.end_of(end) > options_.segment_bytes) break;
      std::string encoded = encode_record_head(head);
      places.push_back({active_.id(), static_cast<uint32_t>(end),
                        static_cast<uint32_t>(encoded.size()), head.payload_bytes});
      uint64_t padding = head.end_of(end) - end - encoded.size() - p.payload.size();
      pieces.push_back(Blob::own(std::move(encoded)));
      pieces.push_back(p.payload);
      if (padding > 0) pieces.push_back(Blob::own(std::string(padding, '\0')));
      end = head.end_of(end);
    }
    if (uint64_t rest = large ? round_up(end, kDirectAlign) - end : 0; rest > 0) {
      pieces.push_back(Blob::own(std::string(rest, '\0')));
      end += rest;
    }
    std::shared_ptr<File> file = active_.file();
    Status written;
    bool unsynced = SEEDED_BUG("block-ack-before-sync") ||
                    (group[first]->move && SEEDED_BUG("block-unlinked-before-moved"));
    if (unsynced) {
      written = co_await file->write(begin, std::move(pieces));
    } else {
      const DiskWaits::Timer timer(options_.waits, active_.folder(), DiskWaits::Kind::kWrite);
      written = co_await file->write_sync(begin, std::move(pieces));
    }
    if (active_.retire_if_failed(files_.at(active_.id()).dir, written)) {
      next = first;  // once more, in another directory
      continue;
    }
    if (written.is(ErrorCode::kNoSpace)) {  // a file system that cannot preallocate
      active_.found_full();
      co_await active_.close();
    } else if (!written) {
      disk_failed(written.error());
    }
    for (size_t i = first; i < next; ++i) {
      // A crash may lose the rows of the later records, so the position must not pass them.
      const bool is_last = i + 1 == next || SEEDED_BUG("block-position-early");
      const uint64_t reached = is_last ? end : places[i + 1 - first].start;
      group[i]->status = written ? written_at(*group[i], places[i - first], reached) : written;
    }
    for (size_t i = first; i < next; ++i) group[i]->done.set();
  }
}

void SegmentWriter::note_active() {
  const Segment* segment = files_.find(active_.id());
  if (segment && !segment->newest) index_.saved().note_newest(active_.id());
}

// Of a version that is refused only until its judge says more the blocks are kept.
Status SegmentWriter::still_here(const BlockKey& key) {
  TRY(std::optional<BlockPlace> place, index_.find(key));
  if (!place) return fail(ErrorCode::kStale, "the block was deleted");
  return {};
}

// The record is durable: from now on it is found.
Status SegmentWriter::written_at(Pending& pending, const BlockPlace& place, uint64_t end) {
  Segment& segment = files_.at(place.segment);
  if (segment.file_bytes != Segment::kGrowing)
    return fail(ErrorCode::kIo, "the segment file disappeared during the write");
  segment.end = end, segment.written = clock_.now();
  index_.count_record(place), index_.saved().note_end(place.segment);
  ++files_.activity(segment.dir).accesses;
  // It may have been dropped while it was written.
  TRY_STATUS(pending.move ? still_here(pending.key) : index_.may_be_stored(pending.key.id.version));
  return index_.add(pending.key, place, std::move(pending.batch));
}

void SegmentWriter::disk_failed(const Error& error) {
  if (failed_) return;
  failed_ = true;
  options_.fatal(error);
}

}  // namespace covey
