#include "store/block/block_messages.h"

#include "base/core/codec.h"
#include "base/core/limits.h"

namespace covey {
namespace {

void write_id(Writer& w, const BlockId& id) {
  w.raw(id.version.view());
  w.u32(id.index);
}

BlockId read_id(Reader& r) {
  BlockId id;
  id.version = VersionId::from_bytes(r.raw(VersionId::kSize)).value_or(VersionId{});
  id.index = r.u32();
  return id;
}

void write_owner(Writer& w, const BlockOwner& owner, uint32_t crc) {
  w.raw(owner.bucket.view());
  w.u32(owner.part);
  w.u32(crc);
  w.bytes(owner.key);
}

void read_owner(Reader& r, BlockOwner& owner, uint32_t& crc) {
  owner.bucket = BucketId::from_bytes(r.raw(BucketId::kSize)).value_or(BucketId{});
  owner.part = r.u32();
  crc = r.u32();
  owner.key = std::string(r.bytes());
}

}  // namespace

std::string encode_block_message(const BlockMessage& m) {
  std::string bytes;
  Writer w(bytes);
  w.u8(static_cast<uint8_t>(m.kind));
  w.u32(m.home);
  write_id(w, m.id);
  switch (m.kind) {
    case BlockMessageKind::kPut:
    case BlockMessageKind::kFetch: write_owner(w, m.owner, m.crc); break;
    case BlockMessageKind::kPutPiece:
      w.u64(m.transfer), w.u32(m.offset), w.u32(m.size), w.u8(m.background ? 1 : 0);
      if (m.offset == 0) write_owner(w, m.owner, m.crc);
      break;
    case BlockMessageKind::kDropPieces: w.u64(m.transfer); break;
    case BlockMessageKind::kGetPiece:
      w.u32(m.offset), w.u32(m.size), w.u8(m.background ? 1 : 0), w.u8(m.whole ? 1 : 0);
      break;
    case BlockMessageKind::kClientActive:
    case BlockMessageKind::kQueued:
    case BlockMessageKind::kAbandon: break;
    case BlockMessageKind::kForward: w.u32(m.size); break;
    case BlockMessageKind::kGet:
      w.u32(m.offset);
      w.u32(m.size);
      break;
    case BlockMessageKind::kFetchGroup:
    case BlockMessageKind::kPlaces:
    case BlockMessageKind::kHas:
    case BlockMessageKind::kRefused:
    case BlockMessageKind::kVerify:
    case BlockMessageKind::kSettled:
      w.varint(m.ids.size());
      for (const BlockId& id : m.ids) write_id(w, id);
      w.u32(m.epoch);
      break;
    case BlockMessageKind::kListCut:
    case BlockMessageKind::kList:
      w.u8(m.after ? 1 : 0);
      write_id(w, m.after.value_or(BlockId{}));
      w.u32(m.limit);
      w.u32(m.epoch);
      break;
  }
  return bytes;
}

Result<BlockMessage> decode_block_message(std::string_view bytes) {
  Reader r(bytes);
  BlockMessage m;
  m.kind = static_cast<BlockMessageKind>(r.u8());
  m.home = r.u32();
  m.id = read_id(r);
  switch (m.kind) {
    case BlockMessageKind::kPut:
    case BlockMessageKind::kFetch: read_owner(r, m.owner, m.crc); break;
    case BlockMessageKind::kPutPiece:
      m.transfer = r.u64(), m.offset = r.u32(), m.size = r.u32(), m.background = r.u8() != 0;
      if (m.offset == 0) read_owner(r, m.owner, m.crc);
      if (m.size == 0 || m.size > kBlockBytesMax)
        return fail(ErrorCode::kInvalid, "invalid block size");
      break;
    case BlockMessageKind::kDropPieces: m.transfer = r.u64(); break;
    case BlockMessageKind::kGetPiece:
      m.offset = r.u32(), m.size = r.u32(), m.background = r.u8() != 0, m.whole = r.u8() != 0;
      break;
    case BlockMessageKind::kClientActive:
    case BlockMessageKind::kQueued:
    case BlockMessageKind::kAbandon: break;
    case BlockMessageKind::kForward: m.size = r.u32(); break;
    case BlockMessageKind::kGet:
      m.offset = r.u32();
      m.size = r.u32();
      break;
    case BlockMessageKind::kFetchGroup:
    case BlockMessageKind::kPlaces:
    case BlockMessageKind::kHas:
    case BlockMessageKind::kRefused:
    case BlockMessageKind::kVerify:
    case BlockMessageKind::kSettled: {
      uint64_t count = r.varint();
      if (count > kBlockIdsMax) return fail(ErrorCode::kInvalid, "too many blocks in one message");
      for (uint64_t i = 0; i < count && r.ok(); ++i) m.ids.push_back(read_id(r));
      m.epoch = r.u32();
      break;
    }
    case BlockMessageKind::kListCut:
    case BlockMessageKind::kList: {
      bool after = r.u8() == 1;
      BlockId id = read_id(r);
      if (after) m.after = id;
      m.limit = r.u32();
      m.epoch = r.u32();
      break;
    }
    default: return fail(ErrorCode::kInvalid, "unknown block message type; upgrade this node");
  }
  if (!r.done() || m.owner.key.size() > kObjectKeyBytesMax)
    return fail(ErrorCode::kInvalid, "cannot decode a block message");
  return m;
}

std::string encode_piece_answer(const PieceAnswer& answer) {
  std::string bytes;
  Writer w(bytes);
  w.u64(static_cast<uint64_t>(answer.times.arrived.ns));
  w.varint(static_cast<uint64_t>(answer.times.held / std::chrono::microseconds(1)));
  w.u8(answer.stored ? 1 : 0), w.bytes(answer.put_answer);
  w.varint(answer.block_bytes);
  if (answer.block_bytes > 0) write_owner(w, answer.owner, answer.crc);
  return bytes;
}

Result<PieceAnswer> decode_piece_answer(std::string_view bytes) {
  Reader r(bytes);
  PieceAnswer answer;
  answer.times.arrived.ns = static_cast<int64_t>(r.u64() & (UINT64_MAX >> 2));
  answer.times.held = std::chrono::microseconds(std::min<uint64_t>(r.varint(), UINT32_MAX));
  answer.stored = r.u8() == 1;
  answer.put_answer = std::string(r.bytes());
  const uint64_t block_bytes = r.varint();
  if (block_bytes > 0) read_owner(r, answer.owner, answer.crc);
  if (!r.done() || block_bytes > kBlockBytesMax || answer.owner.key.size() > kObjectKeyBytesMax)
    return fail(ErrorCode::kInvalid, "cannot decode a block transfer reply");
  answer.block_bytes = static_cast<uint32_t>(block_bytes);
  return answer;
}

std::string encode_block_list(const BlockList& list) {
  std::string bytes;
  Writer w(bytes);
  w.u8(list.more ? 1 : 0);
  w.varint(list.items.size());
  for (const BlockList::Item& item : list.items) {
    write_id(w, item.id);
    w.u32(item.bytes);
  }
  return bytes;
}

Result<BlockList> decode_block_list(std::string_view bytes) {
  Reader r(bytes);
  BlockList list;
  list.more = r.u8() == 1;
  uint64_t count = r.varint();
  if (count > kBlockIdsMax) return fail(ErrorCode::kInvalid, "too many blocks in one list");
  for (uint64_t i = 0; i < count && r.ok(); ++i) {
    BlockId id = read_id(r);
    uint32_t size = r.u32();
    list.items.push_back({id, size});
  }
  if (!r.done()) return fail(ErrorCode::kInvalid, "cannot decode a block list");
  return list;
}

}  // namespace covey
