#include "store/block/pairs.h"

#include <algorithm>
#include <cstring>

#include "base/core/codec.h"
#include "base/core/crc32c.h"

namespace covey {
namespace {

constexpr size_t kXorEntryBytes = 8, kXorTrailerBytes = 2 * kXorEntryBytes;

// REQUIRES: `into` has at least as many bytes.
void xor_into(char* __restrict into, std::string_view bytes) {
  const char* __restrict from = bytes.data();
  for (size_t i = 0; i < bytes.size(); ++i) into[i] ^= from[i];
}

Result<Blob> data_block_of(uint8_t column, std::string_view xored, std::string_view other) {
  const size_t room = xored.size() - std::min(xored.size(), kXorTrailerBytes);
  Reader entry(xored.substr(std::min(xored.size(), room + column * kXorEntryBytes)));
  const uint32_t size = entry.u32(), crc = entry.u32();
  if (!entry.ok() || size > room)
    return fail(ErrorCode::kCorrupt, "invalid trailer in an XOR block");
  std::string block(xored.substr(0, size));
  xor_into(block.data(), other.substr(0, size));
  if (crc32c(block) != crc)
    return fail(ErrorCode::kCorrupt, "checksum mismatch in a reconstructed block");
  return Blob::own(std::move(block));
}

Result<Blob> xor_block_of(std::string_view even, std::string_view odd) {
  std::string block;
  block.reserve(std::max(even.size(), odd.size()) + kXorTrailerBytes);
  block.append(even).resize(std::max(even.size(), odd.size()));
  xor_into(block.data(), odd);
  Writer w(block);
  for (const std::string_view data : {even, odd})
    w.u32(static_cast<uint32_t>(data.size())), w.u32(crc32c(data));
  // Copies go for the sake of this block, so it is tried first.
  TRY_STATUS(data_block_of(0, block, odd));
  return Blob::own(std::move(block));
}

}  // namespace

std::array<BlockId, 2> others_of(const BlockId& id) {
  auto in = [&id](uint8_t column) { return block_of(id.version, pair_of(id), column); };
  if (is_xor(id)) return {in(0), in(1)};
  return {in(kXorColumn), in(1 - column_of(id))};
}

Result<Blob> third_of(uint8_t column, std::string_view first, std::string_view second) {
  return column == kXorColumn ? xor_block_of(first, second) : data_block_of(column, first, second);
}

}  // namespace covey
