#include "store/block/block_group.h"

#include "base/async/together.h"
#include "base/core/codec.h"
#include "base/core/crc32c.h"
#include "store/block/block_messages.h"

namespace covey {
namespace {

// Each round of reads also waits for the loop, which comparisons may keep busy.
constexpr size_t kGroupReadsAtOnce = 16;

Task<Status> append_to_group(SegmentStore& segments, BlockKey key, std::string& head,
                             std::string& body) {
  auto record = co_await segments.read_record(key);
  if (!record) co_return Status();
  const std::string_view payload = record->second.view();
  BlockMessage one;
  one.kind = BlockMessageKind::kFetch;
  one.home = key.home, one.id = key.id;
  one.owner = std::move(record->first.owner);
  one.crc = crc32c(payload);
  Writer w(head);
  w.bytes(encode_block_message(one)), w.varint(payload.size());
  body += payload;
  co_return Status();
}

}  // namespace

Task<PeerMessage> read_block_group(Loop& loop, SegmentStore& segments, PartitionId home,
                                   std::vector<BlockId> ids) {
  PeerMessage reply;
  std::string body;
  std::vector<BlockKey> keys;
  auto select = [&] {
    keys.clear();
    for (size_t i = 0, bytes = 0; i < std::min(ids.size(), kFetchGroupBlocksMax); ++i) {
      const auto place = segments.index().find({home, ids[i]}).value_or(std::nullopt);
      if (!place || bytes + place->payload_bytes > kFetchGroupBytesMax) continue;
      bytes += place->payload_bytes;
      keys.push_back({home, ids[i]});
    }
  };
  co_await segments.index().kv().load(select);
  auto append = [&](size_t i) { return append_to_group(segments, keys[i], reply.head, body); };
  (void)co_await for_each_at_once(loop, keys.size(), kGroupReadsAtOnce, append);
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
