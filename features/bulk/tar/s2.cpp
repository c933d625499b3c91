#include "features/bulk/tar/s2.h"

#include <algorithm>
#include <bit>
#include <string>
#include <utility>

#include "base/core/codec.h"
#include "base/core/crc32c.h"
#include "base/core/limits.h"

namespace covey {
namespace {

constexpr size_t kS2BlockBytesMax = 4 * kMiB, kS2ChunkBytesMax = kS2BlockBytesMax + kKiB;

uint64_t read_little_endian(Reader& reader, size_t bytes) {
  uint64_t value = 0;
  int shift = 0;
  for (const unsigned char byte : reader.raw(bytes)) value |= uint64_t{byte} << shift, shift += 8;
  return value;
}

// Returns the length of a copy. A repeat leaves `distance` as it was.
uint64_t read_s2_copy(Reader& reader, uint64_t tag, uint64_t& distance) {
  if ((tag & 3) != 1) {
    distance = read_little_endian(reader, (tag & 3) == 2 ? 2 : 4);
    return (tag >> 2) + 1;
  }
  const uint64_t code = tag >> 2 & 7, given = tag >> 5 << 8 | read_little_endian(reader, 1);
  if (given != 0) distance = given;
  if (given != 0 || code < 5) return code + 4;
  constexpr uint64_t kRepeatBase[] = {8, 260, 65540};
  return kRepeatBase[code - 5] + read_little_endian(reader, code - 4);
}

bool decode_s2_block(Reader& reader, std::string& out) {
  const uint64_t size = reader.varint();
  if (size > kS2BlockBytesMax) return false;
  out.clear(), out.reserve(size);
  for (uint64_t distance = 0; reader.ok() && !reader.done();) {
    const uint64_t tag = read_little_endian(reader, 1);
    if ((tag & 3) == 0) {
      const uint64_t code = tag >> 2;
      const uint64_t literal = 1 + (code < 60 ? code : read_little_endian(reader, code - 59));
      if (literal > size - out.size()) return false;
      out.append(reader.raw(literal));
      continue;
    }
    const uint64_t end = out.size() + read_s2_copy(reader, tag, distance);
    if (distance == 0 || distance > out.size() || end > size) return false;
    // A copy may overlap its own output.
    for (const size_t from = out.size() - distance; out.size() < end;)
      out.append(out, from, end - out.size());
  }
  return reader.ok() && out.size() == size;
}

struct S2Chunks {
  Result<std::string_view> operator()() {
    enum : uint64_t { kCompressed = 0, kStored = 1, kFirstSkippable = 0x80 };
    const auto damaged = fail(ErrorCode::kInvalid, "invalid Snappy or S2 data");
    while (true) {
      const Status began = fill(4);
      if (!began && !began.is(ErrorCode::kIncompleteBody)) return std::unexpected(began.error());
      if (chunk.find_first_not_of('\0') == std::string::npos) {  // no chunk has this header
        TRY_STATUS(read_padding(chunk.append(std::exchange(in, {})), source));
        return std::string_view();
      }
      TRY_STATUS(began);
      Reader header(chunk);
      const uint64_t type = read_little_endian(header, 1), size = read_little_endian(header, 3);
      if (size > kS2ChunkBytesMax || (type > kStored && type < kFirstSkippable)) return damaged;
      TRY_STATUS(fill(size));
      if (type >= kFirstSkippable) continue;
      Reader body(chunk);
      const uint64_t checksum = read_little_endian(body, 4);
      if (!body.ok() || (type == kCompressed && !decode_s2_block(body, block))) return damaged;
      const std::string_view data = type == kStored ? body.raw(size - 4) : std::string_view(block);
      if (checksum != uint32_t{std::rotr(crc32c(data), 15) + 0xa282ead8}) return damaged;
      if (!data.empty()) return data;
    }
  }

  Status fill(size_t bytes) {
    for (chunk.clear(), chunk.reserve(bytes); chunk.size() < bytes;) {
      if (in.empty()) {
        TRY(in, source());
      }
      if (in.empty()) return truncated_archive();
      const size_t taken = std::min(in.size(), bytes - chunk.size());
      chunk.append(in, 0, taken), in.remove_prefix(taken);
    }
    return {};
  }

  ByteStream source;
  std::string_view in;
  std::string chunk, block;
};

}  // namespace

ByteStream decoded_s2(ByteStream source) { return S2Chunks{std::move(source)}; }

}  // namespace covey
