// What nodes say to each other about blocks (PeerService::kBlock). The first byte is the kind;
// integers are little-endian.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "store/block/blocks.h"
#include "store/line/window.h"

namespace covey {

enum class BlockMessageKind : uint8_t {
  kPut = 1,      // id, owner, CRC-32C of the body; body: the block. Reply: empty, or as kHas's byte
                 // if the node is still not covered
  kGet = 2,      // id, offset, size. Reply: CRC-32C of the body; body: the bytes
  kHas = 3,      // ids. Reply: a Holding for each. With `id`, the only one of ids: whoever asks
                 // sends a block that is lacking, unless the answer is kConflict, as it is on its
                 // way from elsewhere
  kFetch = 4,    // id. Reply: as kPut, body: the whole block
  kSettled = 5,  // ids: every replica under layout epoch `epoch` has them. No reply
  kList = 6,  // `after` or from the start, limit, epoch. Reply: a BlockList. kStale: the node has
              // not adopted that epoch
  kRefused = 7,  // ids. Reply: one byte for each, '1': its version is refused for good, not only
                 // until a judge says more
  kListCut = 8,  // as kList, of its coded versions. If one is cut down, `bytes` counts its narrow
                 // stripes at index 0, and the blocks in its wide stripes at index 1
  // From kSlowLinesLevel on.
  kPutPiece = 9,     // id, transfer, offset, size of the block, background; at offset 0 also what
                     // kPut has; body: the piece. Reply: a PieceAnswer
  kDropPieces = 10,  // transfer: no more of its pieces come. No reply
  kGetPiece = 11,    // id, offset, size, background, whole. Reply: a PieceAnswer; body: the bytes,
                     // as far as the block goes
  kForward = 12,     // id, size: the node is to bring the block to the replicas that lack it now.
                     // Errors: kOverloaded (too many such blocks wait for its line)
  // From kRolesLevel on.
  kVerify = 13,  // ids, epoch. Reply: one byte for each, '1': the node has read its copy just now,
                 // or is covered by those that it has read, or the version is refused for good.
                 // '3': it has read its copy, and is not covered. kStale: it has another epoch
  // At any level: a release that does not know it ignores it, and collects the blocks as orphans.
  kAbandon = 14,  // id: no row will ever name its version, so the blocks are dropped. No reply
  // At any level: a release that does not know them answers kInvalid.
  kFetchGroup = 15,    // ids. Reply: some of the blocks (block_group.h)
  kClientActive = 16,  // the sender is serving a client. No reply
  kQueued = 17,        // id: the block that kHas announced still waits for the link. No reply
  kPlaces = 18,        // ids. Reply: for each its segment u64 and start u32, or zeros
};

// What a node has of a block. The last two are of coded versions only (coverage.h).
enum class Holding : char {
  kLacks = '0',
  kHas = '1',       // or its version is refused for good
  kCovered = '2',   // it does not need the block
  kUncovered = '3'  // it has the block, and needs another one of that stripe
};
constexpr bool is_there(Holding one) { return one == Holding::kHas || one == Holding::kUncovered; }
constexpr bool is_covered(Holding one) { return one == Holding::kHas || one == Holding::kCovered; }

struct BlockMessage {
  BlockMessageKind kind = BlockMessageKind::kHas;
  PartitionId home = 0;
  BlockId id;
  BlockOwner owner;
  uint32_t crc = 0;
  std::vector<uint32_t> chunk_crcs;  // not sent: what this node computed `crc` from, for its disk
  bool sealed = false;               // not sent: as in PeerMessage
  uint32_t offset = 0, size = 0;
  std::vector<BlockId> ids;
  std::optional<BlockId> after;
  uint32_t limit = 0, epoch = 0;
  uint64_t transfer = 0;    // the sender's random name for one sending of a block
  bool background = false;  // no client waits for it
  bool whole = false;       // the whole block is fetched, so its owner is wanted
};

struct PieceAnswer {
  PieceTimes times;
  // Of kPutPiece.
  bool stored = false;  // the block is whole and durable
  std::string put_answer;
  // Of kGetPiece.
  uint32_t block_bytes = 0, crc = 0;
  BlockOwner owner;  // at offset 0, if it is wanted
};
std::string encode_piece_answer(const PieceAnswer& answer);
Result<PieceAnswer> decode_piece_answer(std::string_view bytes);  // kInvalid

inline constexpr size_t kBlockIdsMax = 4096;  // in one message

// Blocks of one partition that a node has, in order, as far as the limit of the request allows.
struct BlockList {
  struct Item {
    BlockId id;
    uint32_t bytes = 0;
  };
  std::vector<Item> items;
  bool more = false;
};
std::string encode_block_list(const BlockList& list);
Result<BlockList> decode_block_list(std::string_view bytes);  // kInvalid

std::string encode_block_message(const BlockMessage& message);
Result<BlockMessage> decode_block_message(std::string_view bytes);  // kInvalid

}  // namespace covey
