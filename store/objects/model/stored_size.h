// What rows say of the size of a body after compression. Encryption tags are not counted.
#pragma once

#include <algorithm>
#include <cstdint>

#include "proto/rows.pb.h"

namespace covey {

inline uint64_t stored_size(const rows::HeadRow& head) { return head.size() - head.saved_bytes(); }

// The compressed size of an inline body; 0: it is not compressed.
inline uint32_t inline_compressed_bytes(const rows::HeadRow& head) {
  return head.saved_bytes() == 0 ? 0 : static_cast<uint32_t>(stored_size(head));
}

// The number of the first block that the extent uses. An inline body counts as block 0.
inline uint64_t first_block(const rows::Extent& extent) {
  return extent.block_bytes() == 0 ? 0 : extent.offset() / extent.block_bytes();
}

// The compressed size of a block that the extent uses; 0: the block is not compressed.
inline uint32_t compressed_bytes(const rows::Extent& extent, uint64_t block) {
  const uint64_t at = block - first_block(extent);
  return at < static_cast<uint64_t>(extent.compressed_bytes_size())
             ? extent.compressed_bytes(static_cast<int>(at))
             : 0;
}

// How much compression saves of the extent's bytes. A block that it uses in part counts in part.
inline uint64_t saved_bytes(const rows::Extent& extent) {
  const uint64_t unit = extent.block_bytes() == 0 ? extent.body_size() : extent.block_bytes();
  uint64_t saved = 0, begin = first_block(extent) * unit;
  for (const uint64_t compressed : extent.compressed_bytes()) {
    const uint64_t end = std::min(begin + unit, extent.body_size());
    const uint64_t from = std::max(begin, extent.offset());
    const uint64_t to = std::min(end, extent.offset() + extent.size());
    if (compressed > 0 && from < to) saved += to - from - (to - from) * compressed / (end - begin);
    begin = end;
  }
  return saved;
}

inline uint64_t saved_bytes(const google::protobuf::RepeatedPtrField<rows::Extent>& extents) {
  uint64_t saved = 0;
  for (const rows::Extent& extent : extents) saved += saved_bytes(extent);
  return saved;
}

}  // namespace covey
