#include "store/block/piece_server.h"

#include <algorithm>

#include "base/core/crc32c.h"
#include "store/block/block_loads.h"

namespace covey {
namespace {

// A sender that goes on sends a piece every few seconds.
constexpr Duration kPiecesKeptFor = std::chrono::seconds(20);
constexpr size_t kEndedAssembliesMax = 1024;

}  // namespace

Task<Result<std::shared_ptr<PieceServer::Assembly>>> PieceServer::assembly_of(Name name,
                                                                              uint32_t bytes) {
  if (const auto known = assemblies_.find(name); known != assemblies_.end())
    co_return known->second;
  CO_TRY(MemoryLease lease, co_await memory_.acquire(bytes, clock_.after(kIncomingWait)));
  std::shared_ptr<Assembly>& assembly = assemblies_[name];
  if (!assembly) {  // else another piece of it got the memory first
    assembly = std::make_shared<Assembly>();
    assembly->bytes.resize(bytes);
    assembly->missing = bytes;
    assembly->last_piece = clock_.now();
    assembly->lease = std::move(lease);
  }
  co_return assembly;
}

Task<Result<PeerMessage>> PieceServer::take(NodeId from, BlockMessage message, Blob piece) {
  // This wait counts as delay of the line, so the other node sends less at once.
  if (message.background) co_await lines_.wait_for_limit(from, LineWay::kIn, piece.size());
  const BlockKey key{message.home, message.id};
  if (message.background) (void)co_await read_place(segments_.index(), key);
  const TimePoint came = clock_.now();
  const Name name(from, message.transfer);
  PieceAnswer answer;
  PeerMessage reply;
  if (message.background && !assemblies_.contains(name)) {
    // The sender asked before it began, but may have waited long for its line since.
    if (segments_.index().has_record(key))
      co_return fail(ErrorCode::kConflict, "the block has already been received");
    CO_TRY_STATUS(arrivals_.expect(key, from));
  }
  CO_TRY(const std::shared_ptr<Assembly> assembly, co_await assembly_of(name, message.size));
  const uint32_t offset = message.offset;
  if (assembly->missing > 0 && !assembly->pieces.contains(offset)) {
    if (offset + piece.size() > assembly->bytes.size() || piece.size() > assembly->missing)
      co_return fail(ErrorCode::kInvalid,
                     "invalid message from another node: data extends beyond the end of the block");
    assembly->last_piece = clock_.now();
    arrivals_.progress(key, from);
    assembly->pieces.insert(offset);
    assembly->bytes.replace(offset, piece.size(), piece.view());
    assembly->missing -= piece.size();
    if (offset == 0) assembly->put = std::move(message);
    if (assembly->missing == 0) co_await finish(name, assembly);
  }
  if (assembly->missing == 0) {
    // Repeated pieces that waited for a stalled disk would use up this node's calls.
    if (!assembly->outcome)
      co_return fail(ErrorCode::kUnknownOutcome,
                     "the receiving node has not yet written the block to disk");
    CO_TRY(answer.put_answer, *assembly->outcome);
    answer.stored = true;
  }
  answer.times = {came, clock_.now() - came};
  reply.head = encode_piece_answer(answer);
  co_return reply;
}

// The checksum of the first piece covers the whole block, so it also shows pieces that overlap.
Task<void> PieceServer::finish(Name name, std::shared_ptr<Assembly> assembly) {
  Blob payload = leased(Blob::own(std::move(assembly->bytes)), std::move(assembly->lease));
  Result<std::string> stored = co_await store_(std::move(assembly->put), std::move(payload));
  end(name, *assembly, std::move(stored));
}

void PieceServer::end(const Name& name, Assembly& assembly, Result<std::string> outcome) {
  assembly.missing = 0;
  assembly.outcome = std::move(outcome);
  std::string().swap(assembly.bytes);
  assembly.lease = {};
  assembly.pieces.clear();
  ended_.push_back(name);
  if (ended_.size() <= kEndedAssembliesMax) return;
  assemblies_.erase(ended_.front());
  ended_.pop_front();
}

void PieceServer::drop(const NodeId& from, uint64_t transfer) {
  const auto found = assemblies_.find({from, transfer});
  if (found != assemblies_.end() && found->second->missing > 0)
    end(found->first, *found->second,
        fail(ErrorCode::kUnavailable, "timed out waiting for the rest of the block"));
}

void PieceServer::forget_stale() {
  std::vector<Name> stale;
  for (const auto& [name, assembly] : assemblies_)
    if (assembly->missing > 0 && clock_.now() - assembly->last_piece >= kPiecesKeptFor)
      stale.push_back(name);
  for (const Name& name : stale) drop(name.first, name.second);
}

Task<Result<PeerMessage>> PieceServer::give(NodeId to, BlockMessage message) {
  const TimePoint came = clock_.now();
  // This wait counts as delay of the line, so the other node asks for less at once.
  if (message.background) co_await lines_.wait_for_limit(to, LineWay::kOut, message.size);
  const TimePoint began = clock_.now();
  const BlockKey key{message.home, message.id};
  CO_TRY(const SegmentReader::Copy copy, co_await segments_.reader().locate(key));
  PieceAnswer answer;
  PeerMessage reply;
  answer.block_bytes = copy.bytes();
  if (message.offset < answer.block_bytes) {
    const uint32_t size = std::min(message.size, answer.block_bytes - message.offset);
    CO_TRY(SegmentReader::Stored stored, co_await segments_.get(key, message.offset, size));
    reply.body = std::move(stored.bytes);
  }
  if (message.offset == 0 && message.whole) {
    // It verifies the record's head, and sets a copy with a bad one aside.
    CO_TRY(auto record, co_await segments_.read_record(key));
    answer.owner = std::move(record.first.owner);
  }
  answer.crc = crc32c(reply.body.view());
  answer.times = {came, clock_.now() - began};
  reply.head = encode_piece_answer(answer);
  co_return reply;
}

}  // namespace covey
