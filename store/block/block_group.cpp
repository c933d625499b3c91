#include "store/block/block_group.h"

#include <algorithm>

#include "base/async/together.h"
#include "base/core/codec.h"
#include "base/core/crc32c.h"

namespace covey {
namespace {

// Each round of reads also waits for the loop, which comparisons may keep busy.
constexpr size_t kGroupReadsAtOnce = 16;
constexpr uint64_t kGroupReadBytesAtOnce = 2 * kNeighboursBytesMax;

// One read, and its part of the reply.
struct GroupPart {
  std::span<const PlacedBlock> blocks;
  std::string head, body;
};

Task<Status> read_group_part(SegmentStore& segments, GroupPart& part) {
  std::vector<Result<SegmentReader::Record>> records =
      co_await segments.reader().read_neighbours(part.blocks);
  for (Result<SegmentReader::Record>& record : records) {
    if (!record) continue;
    const std::string_view payload = record->second.view();
    BlockMessage one;
    one.kind = BlockMessageKind::kFetch;
    one.home = record->first.home, one.id = record->first.id;
    one.owner = std::move(record->first.owner);
    one.crc = crc32c(payload);
    Writer w(part.head);
    w.bytes(encode_block_message(one)), w.varint(payload.size());
    part.body += payload;
  }
  co_return Status();
}

}  // namespace

std::string encode_places(const BlockIndex& index, const BlockMessage& request) {
  std::string reply;
  Writer w(reply);
  for (const BlockId& id : request.ids) {
    const BlockPlace place =
        index.find({request.home, id}).value_or(std::nullopt).value_or(BlockPlace{});
    w.u64(place.segment), w.u32(place.start);
  }
  return reply;
}

Status decode_places(std::string_view reply, std::vector<PlacedBlock>& blocks) {
  Reader r(reply);
  for (PlacedBlock& block : blocks) block.place.segment = r.u64(), block.place.start = r.u32();
  return r.done() ? Status() : fail(ErrorCode::kInvalid, "cannot decode the block locations");
}

Task<PeerMessage> read_block_group(Loop& loop, SegmentStore& segments, PartitionId home,
                                   std::vector<BlockId> ids) {
  std::vector<PlacedBlock> blocks;
  auto select = [&] {
    blocks.clear();
    for (size_t i = 0, bytes = 0; i < std::min(ids.size(), kFetchGroupBlocksMax); ++i) {
      const auto place = segments.index().find({home, ids[i]}).value_or(std::nullopt);
      if (!place || bytes + place->payload_bytes > kFetchGroupBytesMax) continue;
      bytes += place->payload_bytes;
      blocks.push_back({{home, ids[i]}, *place});
    }
  };
  co_await segments.index().kv().load(select);
  std::ranges::sort(blocks, {}, &PlacedBlock::position);
  std::vector<GroupPart> parts;
  uint64_t largest = 1;
  for (std::span<const PlacedBlock> left = blocks; !left.empty();) {
    const std::span<const PlacedBlock> near = segments.reader().neighbours_in(left);
    parts.push_back({near, {}, {}});
    largest = std::max(largest, near.back().end() - near.front().place.start);
    left = left.subspan(near.size());
  }
  const size_t at_once = std::min<size_t>(kGroupReadsAtOnce, kGroupReadBytesAtOnce / largest);
  auto read = [&](size_t i) { return read_group_part(segments, parts[i]); };
  (void)co_await for_each_at_once(loop, parts.size(), at_once, read);
  PeerMessage reply;
  std::string body;
  for (const GroupPart& part : parts) reply.head += part.head, body += part.body;
  reply.body = Blob::own(std::move(body));
  co_return reply;
}

Result<std::vector<FetchedBlock>> decode_block_group(const PeerMessage& reply) {
  std::vector<FetchedBlock> blocks;
  size_t offset = 0;
  for (Reader r(reply.head); !r.done();) {
    TRY(BlockMessage one, decode_block_message(r.bytes()));
    const uint64_t size = r.varint();
    if (!r.ok() || size > reply.body.size() - offset)
      return fail(ErrorCode::kInvalid, "truncated block group");
    Blob payload = reply.body.slice(offset, size);
    offset += size;
    std::vector<uint32_t> crcs = chunk_crcs_of(payload.view());
    if (whole_crc(crcs, size) != one.crc)
      return fail(ErrorCode::kUnavailable, "a block was corrupted in transit");
    blocks.push_back(
        {{one.home, one.id}, std::move(one.owner), std::move(payload), std::move(crcs)});
  }
  return blocks;
}

}  // namespace covey
