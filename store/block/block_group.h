// The replies to kPlaces and kFetchGroup, with which a node fetches small blocks in the order of
// the source's disk.
//
// The head of a group has, for each block, the head of a reply to kFetch and the
// block's size. Its body has the blocks in the same order.
#pragma once

#include <vector>

#include "proto/peers.h"
#include "store/block/block_messages.h"
#include "store/block/segment_store.h"

namespace covey {

inline constexpr size_t kFetchGroupBlocksMax = 64, kFetchGroupBytesMax = 512 * kKiB;

// A copy as it came from another node, verified.
struct FetchedBlock {
  BlockKey key;
  BlockOwner owner;
  Blob payload;
  std::vector<uint32_t> chunk_crcs;
};

std::string encode_places(const BlockIndex& index, const BlockMessage& request);
// Sets the segment and start of each of the blocks that were asked for. Errors: kInvalid.
Status decode_places(std::string_view reply, std::vector<PlacedBlock>& blocks);

// The blocks are in the order of this node's disk.
// Omits blocks that are missing, unreadable or beyond the limits: a kFetch then gives the reason.
// `loop` and `segments` outlive the task.
Task<PeerMessage> read_block_group(Loop& loop, SegmentStore& segments, PartitionId home,
                                   std::vector<BlockId> ids);
// Errors: kInvalid, kUnavailable (a checksum differs).
Result<std::vector<FetchedBlock>> decode_block_group(const PeerMessage& reply);

}  // namespace covey
