#include "store/block/block_reads.h"

#include <algorithm>
#include <chrono>

#include "base/core/log.h"
#include "store/block/block_loads.h"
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

bool has_come(const Gather<Result<Blob>>& reads) {
  return !reads.who([](const Result<Blob>& read) { return read.has_value(); }).empty();
}

}  // namespace

BlockReads::BlockReads(Runtime runtime, Scope& scope, const Topology& topology,
                       SegmentStore& segments, const Coverage& coverage, BlockTransfer& transfer,
                       StripeRestorer& restorer, RepairQueue& repairs)
    : runtime_(runtime),
      scope_(scope),
      topology_(topology),
      segments_(segments),
      coverage_(coverage),
      transfer_(transfer),
      restorer_(restorer),
      repairs_(repairs) {}

uint32_t BlockReads::read_step(PartitionId home, BlockId id) const {
  if (segments_.options().reads_whole_blocks) return kBlockBytesMax;
  const bool ours = coverage_.is_possible() ? has_warm_place(segments_.index(), {home, id})
                                            : replicas_of(topology_, home).self_keeps_blocks;
  return ours ? kLocalReadBytes : static_cast<uint32_t>(kBlockBytesMax);
}

Task<Result<Blob>> BlockReads::get(PartitionId home, BlockId id, uint32_t offset, uint32_t size,
                                   TimePoint deadline, CheckedBy by, bool sealed) {
  BlockKey key{home, id};
  auto local = co_await segments_.get(key, offset, size, by);
  if (local) co_return std::move(local->bytes);
  if (local.is(ErrorCode::kInvalid)) co_return std::unexpected<Error>(std::move(local).error());
  const bool ours = replicas_of(topology_, home).self_keeps_blocks;
  BlockMessage message;
  message.kind = BlockMessageKind::kGet;
  message.home = home;
  message.id = id;
  message.offset = offset;
  message.size = size;
  message.sealed = sealed;
  Result<Blob> read = co_await read_elsewhere(home, message, ours, deadline);
  // Between two questions a replica may have traded its copies for its column, or the other way.
  if (read.is(ErrorCode::kNotFound) && coverage_.is_possible()) {
    local = co_await segments_.get(key, offset, size, by);
    if (local) co_return std::move(local->bytes);
    read = co_await read_elsewhere(home, std::move(message), ours, deadline);
  }
  if (read.is(ErrorCode::kNotFound) && !no_good_copy(local))
    co_return fail(ErrorCode::kUnavailable, "the local copy is temporarily unreadable");
  co_return read;
}

Task<Result<Blob>> BlockReads::fetch(BlockKey key, TimePoint deadline, bool sealed) {
  BlockMessage message;
  message.sealed = sealed;
  message.kind = BlockMessageKind::kFetch;
  message.home = key.home;
  message.id = key.id;
  message.size = kBlockBytes;  // for the hedge
  Result<Blob> read = co_await read_elsewhere(key.home, message, false, deadline);
  if (!read.is(ErrorCode::kNotFound) || !coverage_.is_possible()) co_return read;
  co_return co_await read_elsewhere(key.home, std::move(message), false, deadline);
}

Task<bool> BlockReads::lost(PartitionId home, std::vector<BlockId> ids, TimePoint deadline) {
  const auto lost = co_await restorer_.lost_of(home, std::move(ids), deadline);
  co_return lost && !lost->empty();
}

Task<Result<Blob>> BlockReads::compute(BlockMessage message, Gather<Result<Blob>> reads,
                                       TimePoint deadline) {
  co_await computing_.acquire();
  const BlockKey key{message.home, message.id};
  Result<FetchedBlock> block = fail(ErrorCode::kCancelled);
  const Urgency for_client;
  if (!has_come(reads)) block = co_await restorer_.compute(key, deadline, for_client);
  computing_.release();
  if (!block) co_return std::unexpected<Error>(std::move(block).error());
  if (message.kind == BlockMessageKind::kFetch) co_return std::move(block->payload);
  if (message.offset + uint64_t{message.size} > block->payload.size())
    co_return fail(ErrorCode::kInvalid, "read beyond the end of the block");
  co_return part_of_block(block->payload, message.offset, message.size);
}

// `sources` are asked in their order, and this node stands for compute(). It comes before those
// that are down.
void BlockReads::add_computing(std::vector<NodeId>& sources, size_t asked) const {
  if (!coverage_.is_possible() || has_node(sources, topology_.self())) return;
  auto is_down = [this](const NodeId& node) { return !topology_.alive(node); };
  sources.insert(
      std::find_if(sources.begin() + static_cast<ptrdiff_t>(asked), sources.end(), is_down),
      topology_.self());
}

// Whether one of the sources that have not answered is only slow.
Task<bool> BlockReads::is_worth_waiting(std::vector<NodeId> silent, BlockKey key, bool ours) {
  const bool computes = std::erase(silent, topology_.self()) > 0;
  const Replicas replicas = replicas_of(topology_, key.home);
  std::vector<NodeId> asked = computes ? replicas.others : silent;
  const std::vector<NodeId> there = co_await transfer_.who_answers(std::move(asked), key);
  if (computes && there.size() + ours > replicas.sets.current.size() / 2) co_return true;
  co_return std::any_of(there.begin(), there.end(),
                        [&](const NodeId& node) { return has_node(silent, node); });
}

Task<Result<Blob>> BlockReads::read_at(NodeId node, BlockMessage message,
                                       Gather<Result<Blob>> reads, TimePoint deadline) {
  const TimePoint began = runtime_.clock.now();
  std::function<bool()> is_wanted = [&reads] { return !has_come(reads); };
  Blob bytes;
  if (message.kind == BlockMessageKind::kFetch) {
    const BlockKey key{message.home, message.id};
    const Urgency for_client;
    CO_TRY(FetchedBlock block, co_await transfer_.fetch(node, key, deadline, for_client,
                                                        std::move(is_wanted), message.sealed));
    bytes = std::move(block.payload);
  } else {
    CO_TRY(bytes,
           co_await transfer_.read(node, std::move(message), deadline, std::move(is_wanted)));
  }
  times_.answered(node, static_cast<uint32_t>(bytes.size()), runtime_.clock.now() - began);
  co_return bytes;
}

// Whether pieces come steadily from one of the sources.
bool BlockReads::is_moving(const std::vector<NodeId>& sources, BlockKey key) const {
  const bool computes = has_node(sources, topology_.self());
  return std::ranges::any_of(
      computes ? replicas_of(topology_, key.home).others : sources,
      [this](const NodeId& node) { return transfer_.lines().is_moving(node, LineWay::kIn); });
}

Task<Result<Blob>> BlockReads::read_elsewhere(PartitionId home, BlockMessage message, bool ours,
                                              TimePoint deadline) {
  const BlockKey key{home, message.id};
  if (ours || coverage_.is_possible()) co_await load_block(segments_.index(), key);
  std::vector<NodeId> nodes = block_sources(topology_, replicas_of(topology_, home));
  if (coverage_.is_cut(key) || nodes.empty())
    coverage_.keeper_first(key, nodes), add_computing(nodes, 0);
  Gather<Result<Blob>> reads;
  size_t seen = 0, missing = 0;  // of the answers
  size_t given_up = 0;           // the first nodes, which a probe found not worth waiting for
  TimePoint late = runtime_.clock.now(), doubt = runtime_.clock.after(kDoubtAfter);
  const Duration patience = deadline - late;
  while (true) {
    for (; seen < reads.answers().size(); ++seen) {
      Result<Blob>& bytes = reads.answers()[seen].reply;
      if (bytes && ours && !coverage_.is_covered(key)) repairs_.add(key);
      if (bytes) co_return std::move(bytes);
      if (!no_good_copy(bytes)) continue;
      ++missing, late = runtime_.clock.now();
      add_computing(nodes, reads.asked());
    }
    const size_t asked = reads.asked();
    if (asked == nodes.size() && (reads.complete() || given_up == asked)) break;
    if (asked < nodes.size() && (reads.complete() || runtime_.clock.now() >= late)) {
      late = runtime_.clock.after(late_after(nodes, asked, message.size));
      const NodeId& node = nodes[asked];
      reads.ask(scope_, node,
                node == topology_.self() ? compute(message, reads, deadline)
                                         : read_at(node, message, reads, deadline));
      if (seen < reads.answers().size()) continue;
    }
    const bool all_asked = reads.asked() == nodes.size();
    TimePoint until = std::min(deadline, all_asked ? doubt : std::min(late, doubt));
    bool answered = co_await reads.more(runtime_.clock, until);
    if (answered || seen < reads.answers().size()) continue;
    if (is_moving(reads.silent(), key)) {
      late = doubt = runtime_.clock.after(kLookAtPiecesEvery);
      deadline = runtime_.clock.after(patience);
      continue;
    }
    if (runtime_.clock.now() >= deadline) break;
    if (runtime_.clock.now() < doubt) continue;
    doubt = runtime_.clock.after(kDoubtAfter);  // from when they are asked
    const bool slow = co_await is_worth_waiting(reads.silent(), key, ours);
    if (slow) continue;
    given_up = reads.asked();
    late = runtime_.clock.now();
  }
  if (missing == nodes.size())
    co_return fail(ErrorCode::kNotFound, "no replica has an intact copy of this block");
  co_return fail(ErrorCode::kUnavailable, "none of the replicas that store this block responded");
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
