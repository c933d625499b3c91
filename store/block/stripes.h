// Stripes: consecutive blocks of an erasure-coded version, and the parity blocks that are computed
// from them (docs/internals/adr/0020-erasure-coding.md). Any `width` blocks of a stripe restore the
// others. Pure.
//
// The format of a parity block and of its index is in docs/internals/formats/segment.md.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "gossip/ring/columns.h"
#include "store/block/blocks.h"

namespace covey {

inline constexpr uint32_t kFirstParityIndex = 1u << 31;
constexpr bool is_parity(const BlockId& id) { return id.index >= kFirstParityIndex; }

// How many of a version's blocks the code covers. Only a wide stripe may be partial.
constexpr uint32_t coded_blocks(ErasureCode code, uint32_t blocks) {
  return code == ErasureCode::kWide ? blocks : blocks / 2 * 2;
}

struct Stripe {
  VersionId version;
  ErasureCode code = ErasureCode::kNarrow;
  uint32_t first = 0;  // the index of its first data block
  uint32_t width = 0;  // its number of data blocks

  // The stripe of a data block. REQUIRES: it is one of the first `coded` blocks of its version.
  static Stripe of_data(const BlockId& id, ErasureCode code, uint32_t coded);
  // The index of a parity block names its code and its width.
  static Stripe of_parity(const BlockId& id);

  uint32_t end() const { return first + width; }
  // nullopt: the stripe has no block in that column.
  std::optional<BlockId> block(uint8_t column) const;
  std::vector<BlockId> data() const;
  std::vector<BlockId> blocks() const;  // the data blocks come first
};

// The block itself, or the data blocks from which a parity block is computed.
std::vector<BlockId> data_of(const BlockId& id);
// All other blocks that could help to restore it, under any code. Sorted.
std::vector<BlockId> relatives_of(const BlockId& id);

using BlockTest = std::function<bool(const BlockId&)>;
// Other blocks that exist, and from which `id` can be computed. Empty: there are too few.
std::vector<BlockId> inputs_of(const BlockId& id, const BlockTest& exists);
// Computes the block from the whole blocks that inputs_of() has named.
// Errors: kCorrupt (they do not belong together, or memory has failed).
Result<Blob> compute_block(const BlockId& id, const std::map<BlockId, Blob>& inputs);

}  // namespace covey
