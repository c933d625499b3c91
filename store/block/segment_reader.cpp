#include "store/block/segment_reader.h"

#include <algorithm>

#include "base/core/codec.h"
#include "base/core/seeded_bug.h"
#include "store/block/block_loads.h"

namespace covey {
namespace {

constexpr int kMovesMax = 8;  // of a block while it is read
constexpr int kFailedReadsMax = 3;

// The block's record, which starts at `offset` of what was read.
Result<SegmentReader::Record> verified_record(const Blob& read, size_t offset,
                                              const PlacedBlock& block) {
  const BlockPlace& place = block.place;
  if (offset + place.record_bytes() > read.size())
    return fail(ErrorCode::kCorrupt, "the block is truncated");
  auto head = decode_record_head(read.view().substr(offset, place.head_bytes), place.segment);
  if (!head) return fail(ErrorCode::kCorrupt, "corrupt record header");
  if (head->id != block.key.id || head->home != block.key.home ||
      head->payload_bytes != place.payload_bytes)
    return fail(ErrorCode::kCorrupt, "the record belongs to a different block");
  Blob payload = read.slice(offset + place.head_bytes, place.payload_bytes);
  if (!SEEDED_BUG("block-crc-unchecked")) {
    TRY_STATUS(verify_chunks(head->chunk_crcs, 0, payload.view()));
  }
  return std::pair(std::move(*head), std::move(payload));
}

}  // namespace

// Both look-ups are made in one turn, because a body may move at any time.
Task<Result<SegmentReader::Copy>> SegmentReader::locate(BlockKey key) {
  return index_.kv().read([this, key]() -> Result<Copy> {
    TRY(const std::optional<BlockPlace> place, index_.find(key));
    if (place) return Copy{place, {}};
    TRY(std::optional<KvValue> row, index_.find_row(key));
    if (!row) return fail(ErrorCode::kNotFound, "block not found on this node");
    return Copy{std::nullopt, Blob::own(std::move(row->bytes))};
  });
}

Task<Result<SegmentReader::Stored>> SegmentReader::get(BlockKey key, uint32_t offset, uint32_t size,
                                                       CheckedBy by) {
  for (int tries = 0;; ++tries) {
    CO_TRY(const Copy copy, co_await locate(key));
    const std::optional<BlockPlace>& place = copy.place;
    const uint32_t block_bytes = copy.bytes();
    if (size == kWholeBlock) size = block_bytes;
    if (offset + static_cast<uint64_t>(size) > block_bytes)
      co_return fail(ErrorCode::kInvalid, "read beyond the end of the block");
    if (!place) co_return Stored{copy.row.slice(offset, size), block_bytes};
    if (files_.contains(place->segment)) files_.at(place->segment).was_read = true;
    Result<Blob> bytes = co_await read_at(*place, offset, size, by);
    if (bytes) co_return Stored{std::move(*bytes), block_bytes};
    co_await load_block(index_, key);
    CO_TRY_STATUS(unreadable(key, *place, tries, std::move(bytes).error()));
  }
}

// Success: the read is to be tried again. Otherwise the error that the caller gets.
Status SegmentReader::unreadable(const BlockKey& key, const BlockPlace& place, int tries,
                                 Error error) {
  if (error.code == ErrorCode::kIo && files_.unreadable().contains(place.segment))
    return fail(ErrorCode::kCorrupt, std::move(error.message));
  TRY(std::optional<BlockPlace> now, index_.find(key));
  if (!now) return fail(ErrorCode::kNotFound, "block not found on this node");
  if (*now != place && tries < kMovesMax) return {};
  if (*now != place)
    return fail(ErrorCode::kUnavailable, "the block was moved repeatedly during the read");
  const bool read_failed = error.code == ErrorCode::kIo;
  const size_t dir = files_.at(place.segment).dir;
  if (read_failed) files_.note_read_error(dir);
  if (error.code == ErrorCode::kCorrupt) ++files_.activity(dir).errors;
  // A read may fail once and the copy be good.
  if (read_failed && tries + 1 < kFailedReadsMax) return {};
  if (read_failed || error.code == ErrorCode::kCorrupt) {
    TRY_STATUS(damaged_.set_aside(key, place, error));
  }
  return std::unexpected(std::move(error));
}

// Bytes [offset, offset + size) of the block at `place`.
Task<Result<Blob>> SegmentReader::read_at(BlockPlace place, uint32_t offset, uint32_t size,
                                          CheckedBy by) {
  CO_TRY(std::shared_ptr<File> file, co_await files_.file(place.segment));
  const auto ahead = seeks_slowly(place.segment) ? streams_.follow(place) : std::nullopt;
  if (ahead) co_await file->prefetch(ahead->start, ahead->bytes);
  const uint64_t payload = place.start + place.head_bytes;
  if (by == CheckedBy::kCaller) {
    CO_TRY(Blob unchecked, co_await file->read(payload + offset, size));
    if (unchecked.size() != size) co_return fail(ErrorCode::kCorrupt, "the block is truncated");
    co_return unchecked;
  }
  // The checksums end 4 bytes before the payload.
  size_t first_chunk = offset / kChunkBytes,
         end_chunk = (offset + size + kChunkBytes - 1) / kChunkBytes;
  size_t chunks = (place.payload_bytes + kChunkBytes - 1) / kChunkBytes;
  uint64_t crcs_at = payload - 4 - 4 * chunks;
  uint64_t from = payload + first_chunk * kChunkBytes;
  uint64_t to = payload + std::min<uint64_t>(end_chunk * kChunkBytes, place.payload_bytes);
  bool one_read = first_chunk == 0;
  uint64_t begin = one_read ? crcs_at : from;
  size_t bytes = static_cast<size_t>(to - begin);
  CO_TRY(Blob data, co_await file->read(begin, bytes));
  Blob crcs;
  if (one_read) {
    crcs = data.slice(0, 4 * chunks);
    data = data.slice(std::min(data.size(), 4 * chunks + 4));
  } else {
    CO_TRY(crcs, co_await file->read(crcs_at, 4 * chunks));
  }
  Reader r(crcs.view());
  std::vector<uint32_t> values;
  for (size_t i = 0; i < chunks; ++i) values.push_back(r.u32());
  if (!r.ok() || data.size() != to - from)
    co_return fail(ErrorCode::kCorrupt, "the block is truncated");
  if (!SEEDED_BUG("block-crc-unchecked")) {
    CO_TRY_STATUS(verify_chunks(values, first_chunk, data.view()));
  }
  co_return data.slice(offset - first_chunk * kChunkBytes, size);
}

Task<Result<RecordHead>> SegmentReader::head_of(BlockKey key) {
  CO_TRY(std::optional<BlockPlace> place, co_await read_place(index_, key));
  if (!place) co_return fail(ErrorCode::kNotFound, "block not found on this node");
  CO_TRY(std::shared_ptr<File> file, co_await files_.file(place->segment));
  const Result<Blob> bytes = co_await file->read(place->start, place->head_bytes);
  auto head = bytes ? decode_record_head(bytes->view(), place->segment) : std::nullopt;
  if (head) co_return std::move(*head);
  CO_TRY(auto record, co_await read_record(key));  // which retries, and has a bad copy replaced
  co_return std::move(record.first);
}

Task<Result<Blob>> SegmentReader::read_uncached(uint64_t segment, uint64_t start, uint64_t bytes) {
  CO_TRY(std::shared_ptr<File> file, co_await files_.file(segment));
  ++files_.activity(files_.at(segment).dir).accesses;
  co_return co_await file->read_once(start, static_cast<size_t>(bytes));
}

bool SegmentReader::seeks_slowly(uint64_t segment) const {
  const Segment* found = files_.find(segment);
  return found && options_.hard_disk_dirs.contains(found->dir);
}

Task<void> SegmentReader::prefetch(std::vector<BlockKey> keys) {
  std::vector<PlacedBlock> blocks;
  co_await index_.kv().load([&] {
    blocks.clear();
    for (const BlockKey& key : keys) {
      const std::optional<BlockPlace> place = index_.find(key).value_or(std::nullopt);
      if (place && seeks_slowly(place->segment)) blocks.push_back({key, *place});
    }
  });
  std::ranges::sort(blocks, {}, &PlacedBlock::position);
  for (std::span<const PlacedBlock> left = blocks; !left.empty();) {
    const std::span<const PlacedBlock> near = first_neighbours(left, kHardDiskGapBytes, UINT32_MAX);
    const BlockPlace& first = near.front().place;
    const Result<std::shared_ptr<File>> file = co_await files_.file(first.segment);
    if (file) co_await (*file)->prefetch(first.start, near.back().end() - first.start);
    left = left.subspan(near.size());
  }
}

std::span<const PlacedBlock> SegmentReader::neighbours_in(
    std::span<const PlacedBlock> blocks) const {
  const bool seeks = seeks_slowly(blocks.front().place.segment);
  return first_neighbours(blocks, seeks ? kHardDiskGapBytes : kFlashGapBytes);
}

Task<std::vector<Result<SegmentReader::Record>>> SegmentReader::read_neighbours(
    std::span<const PlacedBlock> blocks) {
  const BlockPlace first = blocks.front().place;
  const Result<Blob> bytes =
      co_await read_uncached(first.segment, first.start, blocks.back().end() - first.start);
  if (const Segment* segment = files_.find(first.segment); segment && bytes.is(ErrorCode::kIo))
    files_.note_read_error(segment->dir);
  std::vector<Result<Record>> records;
  for (const PlacedBlock& block : blocks) {
    Result<Record> record = fail(ErrorCode::kNotFound);
    if (bytes) record = verified_record(*bytes, block.place.start - first.start, block);
    // The damage may be in a gap or in a record that is no longer used, so the index decides.
    if (!record && files_.holds(block.place)) {
      record = co_await read_record(block.key);
    } else if (!record) {
      record = fail(ErrorCode::kNotFound, "block not found on this node");
    }
    records.push_back(std::move(record));
  }
  co_return records;
}

Task<Result<SegmentReader::Record>> SegmentReader::read_record(BlockKey key) {
  for (int tries = 0;; ++tries) {
    CO_TRY(const Copy copy, co_await locate(key));
    const std::optional<BlockPlace>& place = copy.place;
    if (!place) co_return Record(make_record(0, key.id, {}, key.home, copy.row.view()), copy.row);
    const Result<Blob> bytes =
        co_await read_uncached(place->segment, place->start, place->record_bytes());
    Result<Record> record =
        bytes ? verified_record(*bytes, 0, {key, *place}) : std::unexpected<Error>(bytes.error());
    if (record) co_return std::move(*record);
    co_await load_block(index_, key);
    CO_TRY_STATUS(unreadable(key, *place, tries, std::move(record).error()));
  }
}

}  // namespace covey
