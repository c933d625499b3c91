// A compressed block: a table of frame sizes, then independent zstd frames, so that a range needs
// only its own frames (docs/internals/formats/compression.md). An inline body is block 0. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "base/core/blob.h"
#include "base/core/result.h"
#include "store/crypt/body_cipher.h"

namespace covey {

// Plain bytes of a frame. A frame is never stored larger, so it is always sealed as one chunk.
inline constexpr uint32_t kFrameBytes = kCipherChunkBytes;

// What encryption adds to a compressed block: a tag for each frame, and one for a table.
constexpr uint64_t compressed_tag_bytes(uint64_t plain_bytes) {
  return sealed_bytes(plain_bytes) - plain_bytes +
         (plain_bytes > kFrameBytes ? kCipherTagBytes : 0);
}

// A block in its stored form.
struct EncodedBlock {
  Blob bytes;
  uint32_t compressed_bytes = 0;  // without encryption tags; 0: the block is not compressed
};

// False for bytes that are too few or look random. Far cheaper than a trial with zstd.
bool may_compress(std::string_view plain);
// Block `index` of a body, sealed if there is a cipher. nullopt: it would shrink by less than a
// quarter, and nothing was sealed. REQUIRES: called once for each index under one cipher key.
std::optional<EncodedBlock> compress_block(std::string_view plain, uint32_t index,
                                           const BodyCipher* cipher);

// The frames that hold some plain bytes of a block.
struct FrameRange {
  uint32_t first = 0;                            // the number of the first frame
  std::vector<uint32_t> sizes;                   // compressed, without tags
  uint32_t stored_offset = 0, stored_bytes = 0;  // of all of them, in the stored block
  uint32_t skip = 0, wanted_bytes = 0;           // the wanted part of their plain bytes
};

// A compressed block as its row describes it. Errors of all functions: kCorrupt.
struct CompressedBlock {
  uint32_t index = 0, plain_bytes = 0, compressed_bytes = 0;
  const BodyCipher* cipher = nullptr;  // nullptr: it is not encrypted

  uint32_t frame_count() const { return (plain_bytes + kFrameBytes - 1) / kFrameBytes; }
  uint32_t stored_bytes() const;
  uint32_t stored_table_bytes() const;  // 0 for a single frame

  // The frames of the plain bytes [offset, offset + size). `stored` begins with the table.
  Result<FrameRange> locate(std::string_view stored, uint32_t offset, uint32_t size) const;
  // The wanted bytes. `frames`: the stored bytes that `range` names.
  Result<Blob> decompress(const FrameRange& range, std::string_view frames) const;
  // Both steps for a block that is in memory.
  Result<Blob> read(std::string_view stored, uint32_t offset, uint32_t size) const;
};

}  // namespace covey
