// Manifests: which blocks make up a body. A body in few runs has its extents in the head; a longer
// one has manifest chunks, immutable attachments of its version, durable before the head names
// them.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/async/memory.h"
#include "base/async/runtime.h"
#include "proto/rows.pb.h"
#include "store/block/blocks.h"
#include "store/crypt/encryption_keys.h"
#include "store/objects/model/body.h"
#include "store/register/registers.h"

namespace covey {

// Extents kept in the head itself; more go to manifest chunks of up to this many parts.
inline constexpr size_t kHeadExtentsMax = 4;
inline constexpr size_t kManifestPartsMax = 256;

rows::ChecksumValue to_row(const Checksum& checksum);
Checksum from_row(const rows::ChecksumValue& row);

// The checksum of an object from those of its parts; none when a part has no such one.
Result<Checksum> checksum_of_parts(const std::vector<rows::ManifestPart>& parts,
                                   const std::string& algorithm, bool full_object);

// Puts `parts` (in order) into `head`: as extents when they are few and small, else as manifest
// chunks returned for put_attachments. Sets chunk_offset, chunk_part and saved_bytes. REQUIRES: it
// has no chunks yet.
std::vector<Attachment> place_parts(const std::vector<rows::ManifestPart>& parts, bool multipart,
                                    rows::HeadRow& head);

// An extent that contains a whole body of `size` plain bytes. The caller adds its cipher.
rows::Extent inline_extent(std::string stored, uint64_t size, uint32_t compressed_bytes);

// The bytes [first, first + length) of the parts: their extents cut to fit. An encrypted or
// compressed inline body stays whole, and the extent's offset counts in it.
std::vector<rows::Extent> cut_extents(const std::vector<rows::Extent>& extents, uint64_t first,
                                      uint64_t length);

// Which chunk holds byte `offset`. REQUIRES: head.chunk_offset not empty.
uint32_t chunk_of_offset(const rows::HeadRow& head, uint64_t offset);
// Which chunk holds part `number`, if any does.
uint32_t chunk_of_part(const rows::HeadRow& head, uint32_t number);

// Errors: kNotFound (no replica has it: it is lost, or was given back with its object).
Task<Result<rows::ManifestChunk>> read_chunk(Registers& registers, PartitionId partition,
                                             rows::HeadRow head, uint32_t chunk,
                                             TimePoint deadline);

// Every part of an object: from its head or its chunks. For bodies without chunks one part with
// number 0. Errors: as read_chunk.
Task<Result<std::vector<rows::ManifestPart>>> read_parts(Registers& registers,
                                                         PartitionId partition, rows::HeadRow head,
                                                         TimePoint deadline);

// Some of an object's bytes.
struct BodyAt {
  PartitionId partition = 0;
  rows::HeadRow head;
  uint64_t first = 0, length = 0;
  std::string client_key;  // of SSE-C
};
// Reads them, with one or two blocks fetched ahead as long as
// `memory` has room for them. `scope` ends the fetches. Errors of next(): kNotFound (no replica has
// a good copy of the next piece, or it was given back with its object), kUnavailable; as
// EncryptionKeys::open. `keys`: nullptr where nothing is encrypted.
std::unique_ptr<BodyReader> open_body_reader(Runtime runtime, Scope& scope, MemoryShare& memory,
                                             Registers& registers, Blocks& blocks,
                                             EncryptionKeys* keys, BodyAt body);

// The `size` plain bytes of an inline body. `cipher`: nullptr if it is not encrypted.
// `compressed_bytes`: 0 if it is not compressed. Errors: kCorrupt.
Result<Blob> decode_inline(Blob stored, const BodyCipher* cipher, uint64_t size,
                           uint32_t compressed_bytes);

// A body that is in memory already.
std::unique_ptr<BodyReader> memory_body_reader(Blob body);

}  // namespace covey
