#include "store/objects/bodies/compressed_block.h"

#include <zstd.h>

#include <algorithm>
#include <array>
#include <memory>
#include <numeric>
#include <string>

#include "base/core/check.h"
#include "base/core/codec.h"
#include "base/core/seeded_bug.h"

namespace covey {
namespace {

constexpr int kZstdLevel = 1;
constexpr size_t kCompressedBlockBytesMin = 128;  // the row's fields would outweigh the saving
constexpr size_t kTrialBytes = 4 * kKiB;
constexpr uint32_t kTableEntryBytes = 2;
static_assert(kFrameBytes <= UINT16_MAX);

// 256 random bytes have 162 ± 5 distinct values. Text and tables have fewer than 100.
constexpr size_t kSampleRuns = 4, kSampleRunBytes = 64, kDistinctBytesOfRandom = 140;

// Chunks of uncompressed blocks count from 0, so the top bit keeps the two kinds apart. A row that
// misstates a block's kind therefore fails authentication.
uint64_t table_nonce(uint32_t block) {
  if (SEEDED_BUG("compression-nonces-shared")) return block * (kCipherBlockBytes / kFrameBytes);
  return uint64_t{1} << 63 | uint64_t{block} << 16;
}
uint64_t frame_nonce(uint32_t block, uint32_t frame) { return table_nonce(block) + 1 + frame; }
static_assert(kBlockBytesMax / kFrameBytes + 2 < 1 << 16);

// The size of `plain` as one zstd frame at `to`. nullopt: it needs more than `capacity`.
std::optional<size_t> compress_frame(std::string_view plain, char* to, size_t capacity) {
  // A new context would cost more than compressing a small object.
  thread_local const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context(ZSTD_createCCtx(),
                                                                                  ZSTD_freeCCtx);
  CHECK(context);
  const size_t size =
      ZSTD_compressCCtx(context.get(), to, capacity, plain.data(), plain.size(), kZstdLevel);
  return ZSTD_isError(size) != 0 ? std::nullopt : std::optional(size);
}

// Whether the frame has exactly `size` bytes. It never writes more, whatever its header says.
bool decompress_frame(std::string_view frame, char* to, size_t size) {
  thread_local const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context(ZSTD_createDCtx(),
                                                                                  ZSTD_freeDCtx);
  CHECK(context);
  return ZSTD_decompressDCtx(context.get(), to, size, frame.data(), frame.size()) == size;
}

constexpr size_t worthwhile_bytes(size_t plain) { return plain - plain / 4; }

uint32_t tag_bytes(const BodyCipher* cipher) { return cipher != nullptr ? kCipherTagBytes : 0; }

// The last frame's size follows from the block's, so a small object has no table.
uint32_t table_bytes(const CompressedBlock& block) {
  return block.frame_count() > 1 ? (block.frame_count() - 1) * kTableEntryBytes : 0;
}

uint32_t plain_frame_bytes(const CompressedBlock& block, uint32_t frame) {
  return std::min(kFrameBytes, block.plain_bytes - frame * kFrameBytes);
}

// The result refers to `stored` if there is no cipher.
Result<Blob> unsealed(const BodyCipher* cipher, std::string_view stored, uint64_t nonce) {
  return cipher != nullptr ? cipher->open(stored, nonce) : Blob(nullptr, stored);
}

std::unexpected<Error> malformed_block() {
  return fail(ErrorCode::kCorrupt, "a compressed block does not match the sizes in its metadata");
}

}  // namespace

bool may_compress(std::string_view plain) {
  if (plain.size() < kCompressedBlockBytesMin) return false;
  const size_t stride = std::min(plain.size(), kTrialBytes) / kSampleRuns;
  std::array<uint8_t, 256> seen{};
  for (size_t run = 0; run < kSampleRuns; ++run)
    for (const char byte : plain.substr(run * stride, kSampleRunBytes))
      seen[static_cast<uint8_t>(byte)] = 1;
  return std::accumulate(seen.begin(), seen.end(), size_t{0}) < kDistinctBytesOfRandom;
}

std::optional<EncodedBlock> compress_block(std::string_view plain, uint32_t index,
                                           const BodyCipher* cipher) {
  CHECK(plain.size() <= kBlockBytesMax);
  CompressedBlock block{index, static_cast<uint32_t>(plain.size()), 0, cipher};
  const auto scratch = std::make_unique_for_overwrite<char[]>(plain.size());
  if (plain.size() > 2 * kTrialBytes &&
      !compress_frame(plain.substr(0, kTrialBytes), scratch.get(), worthwhile_bytes(kTrialBytes)))
    return std::nullopt;
  std::vector<std::string_view> frames;
  std::string table;
  block.compressed_bytes = table_bytes(block);
  for (size_t at = 0; at < plain.size(); at += kFrameBytes) {
    std::string_view frame = plain.substr(at, kFrameBytes);
    // A frame that keeps its size is stored as it is.
    if (const auto size = compress_frame(frame, &scratch[at], frame.size() - 1))
      frame = {&scratch[at], *size};
    block.compressed_bytes += static_cast<uint32_t>(frame.size());
    if (block.compressed_bytes > worthwhile_bytes(plain.size())) return std::nullopt;
    if (!frames.empty()) Writer(table).u16(static_cast<uint16_t>(frames.back().size()));
    frames.push_back(frame);
  }
  std::string stored;
  stored.reserve(block.stored_bytes());
  const auto append = [&](std::string_view bytes, uint64_t nonce) {
    stored += cipher != nullptr ? cipher->seal(bytes, nonce).view() : bytes;
  };
  if (!table.empty()) append(table, table_nonce(index));
  for (uint32_t i = 0; i < frames.size(); ++i) append(frames[i], frame_nonce(index, i));
  return EncodedBlock{Blob::own(std::move(stored)), block.compressed_bytes};
}

uint32_t CompressedBlock::stored_table_bytes() const {
  return frame_count() > 1 ? table_bytes(*this) + tag_bytes(cipher) : 0;
}

uint32_t CompressedBlock::stored_bytes() const {
  return compressed_bytes +
         (cipher != nullptr ? static_cast<uint32_t>(compressed_tag_bytes(plain_bytes)) : 0);
}

Result<FrameRange> CompressedBlock::locate(std::string_view stored, uint32_t offset,
                                           uint32_t size) const {
  if (size == 0 || uint64_t{offset} + size > plain_bytes || compressed_bytes < table_bytes(*this) ||
      stored.size() < stored_table_bytes())
    return malformed_block();
  Blob table;
  if (frame_count() > 1) {
    TRY(table, unsealed(cipher, stored.substr(0, stored_table_bytes()), table_nonce(index)));
  }
  FrameRange range;
  range.first = offset / kFrameBytes, range.stored_offset = stored_table_bytes();
  range.skip = offset % kFrameBytes, range.wanted_bytes = size;
  Reader entries(table.view());
  uint32_t left = compressed_bytes - table_bytes(*this);
  for (uint32_t frame = 0; frame * kFrameBytes < offset + size; ++frame) {
    const uint32_t bytes = frame + 1 < frame_count() ? entries.u16() : left;
    if (bytes == 0 || bytes > std::min(left, plain_frame_bytes(*this, frame)))
      return malformed_block();
    left -= bytes;
    (frame < range.first ? range.stored_offset : range.stored_bytes) += bytes + tag_bytes(cipher);
    if (frame >= range.first) range.sizes.push_back(bytes);
  }
  return range;
}

Result<Blob> CompressedBlock::decompress(const FrameRange& range, std::string_view frames) const {
  if (frames.size() != range.stored_bytes) return malformed_block();
  const size_t all =
      std::min<size_t>(range.sizes.size() * kFrameBytes, plain_bytes - range.first * kFrameBytes);
  auto plain = std::make_shared_for_overwrite<char[]>(all);
  for (uint32_t i = 0; i < range.sizes.size(); ++i) {
    const std::string_view stored = frames.substr(0, range.sizes[i] + tag_bytes(cipher));
    frames.remove_prefix(stored.size());
    TRY(const Blob frame, unsealed(cipher, stored, frame_nonce(index, range.first + i)));
    char* const to = plain.get() + size_t{i} * kFrameBytes;
    const size_t size = plain_frame_bytes(*this, range.first + i);
    if (frame.size() == size) {
      std::ranges::copy(frame.view(), to);
    } else if (!decompress_frame(frame.view(), to, size)) {
      return fail(ErrorCode::kCorrupt, "cannot decompress a frame of the object's data");
    }
  }
  const std::string_view wanted(plain.get() + range.skip, range.wanted_bytes);
  return Blob(std::move(plain), wanted);
}

Result<Blob> CompressedBlock::read(std::string_view stored, uint32_t offset, uint32_t size) const {
  if (stored.size() != stored_bytes()) return malformed_block();
  TRY(const FrameRange range, locate(stored, offset, size));
  return decompress(range, stored.substr(range.stored_offset, range.stored_bytes));
}

}  // namespace covey
