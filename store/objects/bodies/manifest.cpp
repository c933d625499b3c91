#include "store/objects/bodies/manifest.h"

#include <algorithm>

#include "base/core/check.h"
#include "base/core/limits.h"
#include "base/core/seeded_bug.h"
#include "store/objects/model/checksum.h"
#include "store/objects/model/stored_size.h"
#include "store/objects/tables/keys.h"

namespace covey {

rows::ChecksumValue to_row(const Checksum& checksum) {
  rows::ChecksumValue row;
  row.set_algorithm(checksum.algorithm);
  row.set_value(checksum.value);
  row.set_composite(!checksum.full_object);
  return row;
}

Checksum from_row(const rows::ChecksumValue& row) {
  return {row.algorithm(), row.value(), !row.composite()};
}

Result<Checksum> checksum_of_parts(const std::vector<rows::ManifestPart>& parts,
                                   const std::string& algorithm, bool full_object) {
  std::vector<std::string> values;
  std::vector<std::pair<std::string, uint64_t>> sized;
  for (const auto& part : parts) {
    if (part.checksum().algorithm() != algorithm) return Checksum();
    values.push_back(part.checksum().value());
    sized.emplace_back(part.checksum().value(), part.size());
  }
  if (values.empty()) return Checksum();
  Checksum checksum{algorithm, {}, full_object};
  if (full_object) {
    TRY(checksum.value, combine_full_object(algorithm, sized));
  } else {
    TRY(checksum.value, composite_checksum(algorithm, values));
  }
  return checksum;
}

namespace {

// A head is small: what it holds itself must be few runs and no bytes.
bool fits_head(const std::vector<rows::ManifestPart>& parts) {
  size_t extents = 0;
  for (const auto& part : parts) {
    for (const auto& extent : part.extents()) {
      if (!extent.inline_body().empty()) return false;
      ++extents;
    }
  }
  return extents <= kHeadExtentsMax;
}

// Leaves `piece`, which was cut from `whole`, the compressed sizes of its own blocks.
void keep_used_sizes(const rows::Extent& whole, rows::Extent& piece) {
  if (whole.compressed_bytes().empty() || SEEDED_BUG("compression-sizes-uncut")) return;
  piece.clear_compressed_bytes();
  const uint64_t last = (piece.offset() + piece.size() - 1) / piece.block_bytes();
  for (uint64_t block = first_block(piece); block <= last; ++block)
    piece.add_compressed_bytes(compressed_bytes(whole, block));
}

}  // namespace

std::vector<Attachment> place_parts(const std::vector<rows::ManifestPart>& parts, bool multipart,
                                    rows::HeadRow& head) {
  uint64_t saved = 0;
  for (const auto& part : parts) saved += saved_bytes(part.extents());
  head.set_saved_bytes(saved);
  if (!multipart && fits_head(parts)) {
    for (const auto& part : parts) {
      for (const auto& extent : part.extents()) *head.add_extents() = extent;
    }
    return {};
  }
  auto version = VersionId::from_bytes(head.version());
  CHECK(version.has_value());
  std::vector<Attachment> rows;
  rows::ManifestChunk chunk;
  size_t chunk_bytes = 0;
  uint64_t offset = 0;
  auto close = [&] {
    if (chunk.parts().empty()) return;
    head.add_chunk_offset(chunk.offset());
    head.add_chunk_part(chunk.parts(0).number());
    const auto index = static_cast<uint32_t>(rows.size());
    rows.push_back({*version, manifest_suffix(head, index), Blob::own(chunk.SerializeAsString())});
    chunk.Clear();
    chunk_bytes = 0;
  };
  for (const auto& part : parts) {
    if (chunk.parts().empty()) chunk.set_offset(offset);
    *chunk.add_parts() = part;
    chunk_bytes += part.ByteSizeLong();
    offset += part.size();
    if (static_cast<size_t>(chunk.parts_size()) >= kManifestPartsMax ||
        chunk_bytes >= kRowBytesMax / 2)
      close();
  }
  close();
  return rows;
}

rows::Extent inline_extent(std::string stored, uint64_t size, uint32_t compressed_bytes) {
  rows::Extent extent;
  extent.set_inline_body(std::move(stored));
  extent.set_size(size);
  if (compressed_bytes > 0)
    extent.add_compressed_bytes(compressed_bytes), extent.set_body_size(size);
  return extent;
}

std::vector<rows::Extent> cut_extents(const std::vector<rows::Extent>& extents, uint64_t first,
                                      uint64_t length) {
  std::vector<rows::Extent> cut;
  uint64_t at = 0;
  for (const auto& extent : extents) {
    uint64_t begin = std::max(at, first), end = std::min(at + extent.size(), first + length);
    if (begin < end) {
      rows::Extent piece = extent;
      if (!extent.inline_body().empty() && !extent.has_cipher() &&
          extent.compressed_bytes().empty()) {
        piece.set_inline_body(extent.inline_body().substr(begin - at, end - begin));
      } else {
        piece.set_offset(extent.offset() + (begin - at));
      }
      piece.set_size(end - begin);
      if (extent.block_bytes() > 0) keep_used_sizes(extent, piece);
      cut.push_back(std::move(piece));
    }
    at += extent.size();
  }
  return cut;
}

uint32_t chunk_of_offset(const rows::HeadRow& head, uint64_t offset) {
  auto after = std::upper_bound(head.chunk_offset().begin(), head.chunk_offset().end(), offset);
  return static_cast<uint32_t>(std::max<ptrdiff_t>(1, after - head.chunk_offset().begin())) - 1;
}

uint32_t chunk_of_part(const rows::HeadRow& head, uint32_t number) {
  auto after = std::upper_bound(head.chunk_part().begin(), head.chunk_part().end(), number);
  return static_cast<uint32_t>(std::max<ptrdiff_t>(1, after - head.chunk_part().begin())) - 1;
}

Task<Result<rows::ManifestChunk>> read_chunk(Registers& registers, PartitionId partition,
                                             rows::HeadRow head, uint32_t chunk,
                                             TimePoint deadline) {
  auto version = VersionId::from_bytes(head.version());
  if (!version)
    co_return fail(ErrorCode::kCorrupt, "corrupt metadata record: invalid object version ID");
  CO_TRY(std::string bytes, co_await registers.read_attachment(
                                partition, *version, manifest_suffix(head, chunk), deadline));
  rows::ManifestChunk message;
  if (!message.ParseFromString(bytes))
    co_return fail(ErrorCode::kCorrupt, "cannot decode a manifest chunk");
  co_return message;
}

Task<Result<std::vector<rows::ManifestPart>>> read_parts(Registers& registers,
                                                         PartitionId partition, rows::HeadRow head,
                                                         TimePoint deadline) {
  std::vector<rows::ManifestPart> parts;
  if (head.chunk_offset().empty()) {
    rows::ManifestPart part;
    part.set_size(head.size());
    part.set_etag(head.etag());
    for (const auto& extent : head.extents()) *part.add_extents() = extent;
    parts.push_back(std::move(part));
    co_return parts;
  }
  for (int i = 0; i < head.chunk_offset_size(); ++i) {
    CO_TRY(rows::ManifestChunk chunk,
           co_await read_chunk(registers, partition, head, static_cast<uint32_t>(i), deadline));
    for (auto& part : *chunk.mutable_parts()) parts.push_back(std::move(part));
  }
  co_return parts;
}

}  // namespace covey
