// The reply to kFetchGroup. Its head has, for each block, the head of a reply to kFetch and the
// block's size. Its body has the blocks in the same order.
#pragma once

#include <vector>

#include "proto/peers.h"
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

// Omits blocks that are missing, unreadable or beyond the limits: a kFetch then gives the reason.
// `loop` and `segments` outlive the task.
Task<PeerMessage> read_block_group(Loop& loop, SegmentStore& segments, PartitionId home,
                                   std::vector<BlockId> ids);
// Errors: kInvalid, kUnavailable (a checksum differs).
Result<std::vector<FetchedBlock>> decode_block_group(const PeerMessage& reply);

}  // namespace covey
