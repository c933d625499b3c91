#include "store/block/block_reads.h"

#include <algorithm>
#include <chrono>

#include "base/core/codec.h"
#include "base/core/crc32c.h"
#include "base/core/log.h"
#include "store/quorum/gather.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr Duration kHedgeMin = std::chrono::milliseconds(20);
constexpr Duration kHedgeMax = std::chrono::seconds(8);
constexpr uint32_t kLocalReadBytes = 256 * kKiB;  // a multiple of kChunkBytes

// What a replica that can read its disk says of a block it lacks, or that it found damaged.
template <class T>
bool no_good_copy(const Result<T>& read) {
  return read.is(ErrorCode::kNotFound) || read.is(ErrorCode::kCorrupt);
}

}  // namespace

BlockReads::BlockReads(Runtime runtime, Scope& scope, Peers& peers, const Topology& topology,
                       SegmentStore& segments, BlockTransfer& transfer, RepairQueue& repairs)
    : runtime_(runtime),
      scope_(scope),
      peers_(peers),
      topology_(topology),
      segments_(segments),
      transfer_(transfer),
      repairs_(repairs) {}

uint32_t BlockReads::read_step(PartitionId home) const {
  const bool ours = replicas_of(topology_, home).self_in;
  return ours ? kLocalReadBytes : static_cast<uint32_t>(kBlockBytesMax);
}

Task<Result<Blob>> BlockReads::get(PartitionId home, BlockId id, uint32_t offset, uint32_t size,
                                   TimePoint deadline, CheckedBy by) {
  BlockKey key{home, id};
  auto local = co_await segments_.get(key, offset, size, by);
  if (local) co_return std::move(local->bytes);
  if (local.is(ErrorCode::kInvalid)) co_return tl::unexpected<Error>(std::move(local).error());
  const bool ours = replicas_of(topology_, home).self_in;
  BlockMessage message;
  message.kind = BlockMessageKind::kGet;
  message.home = home;
  message.id = id;
  message.offset = offset;
  message.size = size;
  Result<Blob> read = co_await read_elsewhere(home, std::move(message), ours, deadline);
  if (read.is(ErrorCode::kNotFound) && !no_good_copy(local))
    co_return fail(ErrorCode::kUnavailable, "the copy here cannot be read now");
  co_return read;
}

Task<bool> BlockReads::lost(PartitionId home, std::vector<BlockId> ids, TimePoint deadline) {
  for (size_t at = 0; at < ids.size(); at += kBlockIdsMax) {
    std::vector<BlockId> left;
    for (size_t i = at; i < std::min(ids.size(), at + kBlockIdsMax); ++i)
      if (!segments_.index().has({home, ids[i]})) left.push_back(ids[i]);
    for (const NodeId& node : nearest_first(topology_, replicas_of(topology_, home).others)) {
      if (left.empty()) break;
      std::vector<BlockId> asked = left;
      auto held = co_await transfer_.held_at(node, home, std::move(asked), deadline);
      if (!held) co_return false;
      size_t kept = 0;
      for (size_t i = 0; i < left.size(); ++i)
        if (!(*held)[i]) left[kept++] = left[i];
      left.resize(kept);
    }
    if (!left.empty()) co_return true;
    co_await runtime_.loop.yield();
  }
  co_return false;
}

Task<Result<Blob>> BlockReads::read_at(NodeId node, BlockMessage message, TimePoint deadline) {
  PeerMessage request;
  request.head = encode_block_message(message);
  request.body_back = true;
  const TimePoint began = runtime_.clock.now();
  auto reply = co_await peers_.call(node, PeerService::kBlock, std::move(request), deadline);
  if (!reply) co_return tl::unexpected<Error>(std::move(reply).error());
  times_.answered(node, message.size, runtime_.clock.now() - began);
  Reader r(reply->head);
  uint32_t crc = r.u32();
  if (!r.done() || reply->body.size() != message.size || crc32c(reply->body.view()) != crc)
    co_return fail(ErrorCode::kUnavailable, "a block changed on its way");
  co_return std::move(reply->body);
}

Task<Result<Blob>> BlockReads::read_elsewhere(PartitionId home, BlockMessage message, bool ours,
                                              TimePoint deadline) {
  const std::vector<NodeId> nodes = nearest_first(topology_, replicas_of(topology_, home).others);
  Gather<Result<Blob>> reads;
  size_t seen = 0, missing = 0;  // of the answers
  TimePoint late = runtime_.clock.now(), doubt = runtime_.clock.after(kDoubtAfter);
  while (true) {
    for (; seen < reads.answers().size(); ++seen) {
      Result<Blob>& bytes = reads.answers()[seen].reply;
      if (bytes && ours) repairs_.add({home, message.id});
      if (bytes) co_return std::move(bytes);
      if (no_good_copy(bytes)) ++missing;
    }
    const size_t asked = reads.asked();
    if (asked == nodes.size() && reads.complete()) break;
    if (asked < nodes.size() && (reads.complete() || runtime_.clock.now() >= late)) {
      late = runtime_.clock.after(late_after(nodes, asked, message.size));
      reads.ask(scope_, nodes[asked], read_at(nodes[asked], message, deadline));
    }
    const bool all_asked = reads.asked() == nodes.size();
    TimePoint until = std::min(deadline, all_asked ? doubt : std::min(late, doubt));
    bool answered = co_await reads.more(runtime_.clock, until);
    if (answered || seen < reads.answers().size()) continue;
    if (runtime_.clock.now() >= deadline) break;
    if (runtime_.clock.now() < doubt) continue;
    doubt = runtime_.clock.after(kDoubtAfter);  // from when they are asked
    std::vector<NodeId> there = co_await transfer_.who_answers(reads.silent(), {home, message.id});
    if (!there.empty() || seen < reads.answers().size()) continue;
    if (all_asked) break;
    late = runtime_.clock.now();
  }
  if (missing == nodes.size())
    co_return fail(ErrorCode::kNotFound, "no replica has a good copy of this block");
  co_return fail(ErrorCode::kUnavailable, "no replica with this block answered");
}

// How long nodes[asked] is waited for before the next one is asked as well.
Duration BlockReads::late_after(const std::vector<NodeId>& nodes, size_t asked,
                                uint32_t bytes) const {
  Duration usual = times_.late_after(nodes[asked], bytes);
  for (size_t i = asked + 1; i < nodes.size(); ++i) {  // one with a slow disk is not waited for
    Duration other = times_.late_after(nodes[i], bytes);
    if (other > Duration::zero()) usual = std::min(usual, other);
  }
  usual = std::min(usual, kHedgeMax);
  return std::max({kHedgeMin, 4 * topology_.round_trip(nodes[asked]), usual});
}

}  // namespace covey
