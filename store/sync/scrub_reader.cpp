#include "store/sync/scrub_reader.h"

#include "store/block/block_rows.h"

namespace covey {
namespace {

constexpr size_t kScrubListedAtOnce = 1024;

// The lowest row key behind the cursor.
std::string row_key_after(const IndexCursor& cursor) {
  if (!cursor.done) return block_row_prefix(TableId::kBlockIndex, cursor.home);
  return block_row_key(TableId::kBlockIndex, {cursor.home, *cursor.done}) + '\0';
}

Result<std::vector<PlacedBlock>> placed_between(Kv& kv, IndexCursor begin, IndexCursor end) {
  std::vector<PlacedBlock> blocks;
  const auto rows = kv.scan(row_key_after(begin), row_key_after(end));
  for (; rows->valid() && blocks.size() < kScrubListedAtOnce; rows->next()) {
    const std::optional<BlockKey> key = decode_block_row_key(rows->key());
    if (!key) return fail(ErrorCode::kCorrupt, "cannot decode a block index key");
    TRY(const BlockPlace place, decode_block_place(rows->value()));
    blocks.push_back({*key, place});
  }
  TRY_STATUS(rows->status());
  return blocks;
}

}  // namespace

ScrubReader::ScrubReader(Runtime runtime, SegmentStore& segments, IndexCursor begin,
                         PartitionId partitions, std::optional<ScrubRange> resumed,
                         PlaceOrder::Limits limits)
    : segments_(segments),
      order_(runtime, segments.dirs().front(), "scrub", limits),
      listed_(begin),
      end_(resumed ? resumed->end : IndexCursor{partitions, {}}),
      range_(resumed) {}

Task<Status> ScrubReader::list() {
  Kv& kv = segments_.index().kv();
  auto next_page = [&] { return placed_between(kv, listed_, end_); };
  CO_TRY(const std::vector<PlacedBlock> blocks, co_await kv.read(next_page));
  for (const PlacedBlock& block : blocks)
    if (!range_ || block.position() > range_->read_to) order_.add(block);
  listed_ = end_;
  if (blocks.size() < kScrubListedAtOnce) co_return Status();
  listed_ = {blocks.back().key.home, blocks.back().key.id};
  const Result<bool> has_room = co_await order_.make_room();
  if (!has_room) co_return fail(ErrorCode::kIo, has_room.error().message);
  // What is cut off a resumed range is read again with the next one.
  if (!*has_room) end_ = listed_;
  co_return Status();
}

Task<Result<ScrubReader::Step>> ScrubReader::verify(std::span<const PlacedBlock> neighbours) {
  Step step;
  std::vector<Result<SegmentReader::Record>> records =
      co_await segments_.reader().read_neighbours(neighbours);
  for (size_t i = 0; i < records.size(); ++i) {
    if (records[i].is(ErrorCode::kOverloaded) && i == 0)
      co_return std::unexpected<Error>(records[i].error());
    if (records[i].is(ErrorCode::kOverloaded)) break;
    range_ = {end_, neighbours[i].position()};
    order_.drop(1);
    if (records[i].is(ErrorCode::kNotFound)) continue;  // reclaimed or moved meanwhile
    ++step.blocks, step.bytes += neighbours[i].place.payload_bytes;
    step.bad_blocks += records[i] ? 0 : 1;
  }
  co_return step;
}

Task<Result<ScrubReader::Step>> ScrubReader::step() {
  if (listed_ < end_) {
    CO_TRY_STATUS(co_await list());
    co_return Step{};
  }
  const Result<std::span<const PlacedBlock>> blocks = co_await order_.next();
  if (!blocks) {
    range_.reset();  // a damaged temporary file may have hidden blocks before the position
    co_return fail(ErrorCode::kIo, blocks.error().message);
  }
  if (!blocks->empty()) co_return co_await verify(segments_.reader().neighbours_in(*blocks));
  range_ = {end_, ScrubRange::kAll};
  co_return Step{};
}

}  // namespace covey
