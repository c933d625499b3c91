#include "store/erasure/messages.h"

#include "base/core/codec.h"

namespace covey {
namespace {

constexpr size_t kClassNameBytesMax = 64;
// The flags of a coding. A narrow one counts pairs of blocks.
constexpr uint8_t kCodingIsSlow = 1, kCodingIsWide = 2;

VersionId read_coded_version(Reader& r) {
  return VersionId::from_bytes(r.raw(VersionId::kSize)).value_or(VersionId{});
}

}  // namespace

std::string encode_erasure_message(const ErasureMessage& message) {
  std::string bytes;
  Writer w(bytes);
  w.u8(static_cast<uint8_t>(message.kind)), w.u32(message.home), w.u32(message.epoch);
  w.varint(message.codings.size());
  for (const Coding& one : message.codings) {
    const bool is_wide = one.code == ErasureCode::kWide;
    w.raw(one.version.view()), w.u32(is_wide ? one.blocks : one.blocks / 2);
    w.u8(static_cast<uint8_t>((one.slow ? kCodingIsSlow : 0) | (is_wide ? kCodingIsWide : 0)));
  }
  w.varint(message.copies.size());
  for (const CopyClass& one : message.copies) {
    w.raw(one.version.view()), w.raw(one.owner.view()), w.raw(one.holder.view());
    w.bytes(one.storage_class);
  }
  return bytes;
}

Result<ErasureMessage> decode_erasure_message(std::string_view bytes) {
  const auto malformed = fail(ErrorCode::kInvalid, "cannot decode an erasure coding message");
  Reader r(bytes);
  ErasureMessage message;
  message.kind = static_cast<ErasureMessage::Kind>(r.u8());
  message.home = r.u32(), message.epoch = r.u32();
  const uint64_t codings = r.varint();
  if (codings > kErasureItemsMax) return malformed;
  message.codings.resize(codings);
  for (Coding& one : message.codings) {
    one.version = read_coded_version(r), one.blocks = r.u32();
    const uint8_t flags = r.u8();
    one.slow = (flags & kCodingIsSlow) != 0;
    one.code = (flags & kCodingIsWide) != 0 ? ErasureCode::kWide : ErasureCode::kNarrow;
    if (one.code == ErasureCode::kNarrow) one.blocks *= 2;
  }
  const uint64_t copies = r.varint();
  if (copies > kErasureItemsMax) return malformed;
  message.copies.resize(copies);
  for (CopyClass& one : message.copies) {
    for (VersionId* id : {&one.version, &one.owner, &one.holder}) *id = read_coded_version(r);
    one.storage_class = r.bytes();
    if (one.storage_class.size() > kClassNameBytesMax) return malformed;
  }
  if (!r.done()) return malformed;
  return message;
}

}  // namespace covey
