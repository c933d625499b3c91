// Pairs: the blocks 2k and 2k + 1 of a coded version, and the XOR block of the two. Any two of the
// three give the third. Pure.
//
// An XOR block: even ^ odd, the shorter one filled up with zeros | size u32 and CRC-32C u32 of the
// even block | the same of the odd block.
#pragma once

#include <array>

#include "gossip/ring/columns.h"
#include "store/block/blocks.h"

namespace covey {

inline constexpr uint8_t kXorColumn = 2;  // column 0 has the even blocks, column 1 the odd ones
inline constexpr uint32_t kFirstXorIndex = 1u << 31;

constexpr bool is_xor(const BlockId& id) { return id.index >= kFirstXorIndex; }
constexpr uint32_t pair_of(const BlockId& id) {
  return is_xor(id) ? id.index - kFirstXorIndex : id.index / 2;
}
constexpr uint8_t column_of(const BlockId& id) { return is_xor(id) ? kXorColumn : id.index % 2; }
constexpr BlockId block_of(const VersionId& version, uint32_t pair, uint8_t column) {
  return {version, column == kXorColumn ? kFirstXorIndex + pair : 2 * pair + column};
}
// The two other blocks of its pair, the XOR block first.
std::array<BlockId, 2> others_of(const BlockId& id);

// The block of `column`, from the whole blocks that others_of() names, in that order.
// Errors: kCorrupt (they do not belong together, or memory has failed).
Result<Blob> third_of(uint8_t column, std::string_view first, std::string_view second);

}  // namespace covey
