#include "store/block/block_service.h"

#include <algorithm>
#include <chrono>

#include "base/core/codec.h"
#include "base/core/crc32c.h"
#include "store/block/block_group.h"
#include "store/block/block_loads.h"
#include "store/block/segment_jobs.h"
#include "store/block/verify.h"
#include "store/quorum/replicas.h"

namespace covey {
namespace {

constexpr Duration kRound = std::chrono::seconds(5);
constexpr Duration kAnyCopyAfter = std::chrono::milliseconds(2000);  // of an available bucket

// A node that hears of a copy here may drop its own, so bodies that are still rows must be durable.
Task<Status> await_rows(const BlockIndex& index, PartitionId home,
                        const std::vector<BlockId>& ids) {
  KvVersion version = 0;
  // A cold row has been folded, so it is durable.
  (void)index.kv().is_loaded([&] {
    for (const BlockId& id : ids)
      if (const auto row = index.find_row({home, id}); row && *row)
        version = std::max(version, (*row)->version);
  });
  return index.kv().durable(version);
}

}  // namespace

BlockService::BlockService(Runtime runtime, Scope& scope, MemoryBudget& memory, Kv& kv,
                           Peers& peers, const Topology& topology, SegmentStore& segments)
    : runtime_(runtime),
      scope_(scope),
      memory_(memory),
      kv_(kv),
      topology_(topology),
      segments_(segments),
      transfer_(runtime, scope, memory, peers, topology, segments),
      fetcher_(runtime, topology, segments, transfer_),
      coverage_(kv, topology, segments.index()),
      restorer_(runtime, scope, topology, segments, coverage_, transfer_),
      debts_(runtime, scope, kv, peers, topology, segments, transfer_),
      repairs_(runtime, scope, kv, topology, segments, coverage_, transfer_, fetcher_, restorer_),
      writes_(runtime, scope, memory, peers, topology, segments, transfer_, debts_),
      reads_(runtime, scope, topology, segments, coverage_, transfer_, restorer_, repairs_),
      pieces_(runtime, memory.copies, segments, transfer_.lines(), transfer_.arrivals(),
              std::bind_front(&BlockService::store_copy, this)) {
  peers.serve(PeerService::kBlock, *this);
  segments.damaged().on_damaged([this](const BlockKey& key) { repairs_.add(key); });
  segments.compaction().needs = [this](const BlockKey& key) {
    return replicas_of(topology_, key.home).self_keeps_blocks && !coverage_.is_covered(key);
  };
  if (!segments.options().cache.dir.empty())
    cache_ = std::make_unique<BlockCache>(segments.options().cache, runtime, kv, memory.copies,
                                          std::bind_front(&BlockReads::fetch, &reads_));
}

Levels BlockService::levels() const {
  const TrailingCopies& trailing = writes_.trailing();
  return {segments_.waiting(),
          transfer_.sending(),
          {"memory_trailing_bytes", trailing.bytes(), trailing.limit() + kBlockBytesMax},
          debts_.young()};
}

Task<Status> BlockService::put(PartitionId home, BlockId id, BlockOwner owner, Blob payload,
                               TimePoint deadline, PlaceInBody place) {
  note_client();
  return writes_.put(home, id, std::move(owner), std::move(payload), false, deadline,
                     std::move(place));
}

Task<Status> BlockService::put_any_copy(PartitionId home, BlockId id, BlockOwner owner,
                                        Blob payload, TimePoint deadline, PlaceInBody place) {
  note_client();
  TimePoint until = std::min(deadline, runtime_.clock.after(kAnyCopyAfter));
  return writes_.put(home, id, std::move(owner), std::move(payload), true, until, std::move(place));
}

Task<Result<Blob>> BlockService::get(PartitionId home, BlockId id, uint32_t offset, uint32_t size,
                                     TimePoint deadline, CheckedBy by, bool sealed) {
  note_client();
  if (cache_ && topology_.is_gateway())
    return cache_->get({home, id}, offset, size, deadline, sealed);
  return reads_.get(home, id, offset, size, deadline, by, sealed);
}

Task<bool> BlockService::lost(PartitionId home, std::vector<BlockId> ids, TimePoint deadline) {
  return reads_.lost(home, std::move(ids), deadline);
}

uint32_t BlockService::read_step(PartitionId home, BlockId id) const {
  return reads_.read_step(home, id);
}

Task<Status> BlockService::drop_local(PartitionId home, VersionId version, RefusalTerm term) {
  co_await load_version(segments_.index(), home, version);
  co_return co_await segments_.drop(home, version, term);
}

Task<bool> BlockService::await_copy(BlockKey key, TimePoint deadline) {
  (void)co_await read_place(segments_.index(), key);
  if (!segments_.index().has_record(key) && !scope_.stop_requested())
    co_await transfer_.arrivals().await(key, deadline);
  co_return !scope_.stop_requested() && segments_.index().has_record(key);
}

Blocks::Usage BlockService::usage() const {
  Usage usage;
  usage.used_bytes = segments_.index().live_bytes();
  usage.slow_bytes = segments_.slow_bytes();
  usage.reclaimable_bytes = segments_.index().dead_bytes();
  usage.free_bytes = space_.free_bytes;
  usage.total_bytes = space_.total_bytes;
  usage.copies_owed = debts_.count();
  usage.quarantined = segments_.damaged().quarantined();
  usage.to_repair = repairs_.size();
  usage.repaired = repairs_.repaired();
  usage.written_bytes_per_hour = writes_.pace().bytes_per_hour(runtime_.clock.now());
  if (cache_) usage.cache = cache_->usage();
  return usage;
}

Task<Result<PeerMessage>> BlockService::serve(NodeId from, PeerMessage request) {
  CO_TRY(BlockMessage message, decode_block_message(request.head));
  PeerMessage reply;
  BlockKey key{message.home, message.id};
  switch (message.kind) {
    case BlockMessageKind::kPut: {
      TimePoint until = runtime_.clock.after(kIncomingWait);
      CO_TRY(MemoryLease held, co_await memory_.copies.acquire(request.body.size(), until));
      Blob payload = leased(std::move(request.body), std::move(held));
      CO_TRY(reply.head, co_await store_copy(std::move(message), std::move(payload)));
      co_return reply;
    }
    case BlockMessageKind::kPutPiece:
      co_return co_await pieces_.take(from, std::move(message), std::move(request.body));
    case BlockMessageKind::kDropPieces: pieces_.drop(from, message.transfer); co_return reply;
    case BlockMessageKind::kGetPiece: co_return co_await pieces_.give(from, std::move(message));
    case BlockMessageKind::kForward:
      if (debts_.forward(key, message.size, from)) co_return reply;
      co_return fail(ErrorCode::kOverloaded, "too many blocks are waiting to be forwarded");
    case BlockMessageKind::kGet: {
      CO_TRY(SegmentReader::Stored stored,
             co_await segments_.get(key, message.offset, message.size));
      Writer(reply.head).u32(crc32c(stored.bytes.view()));
      reply.body = std::move(stored.bytes);
      co_return reply;
    }
    case BlockMessageKind::kHas: {
      co_await load_blocks(segments_.index(), message.home, message.ids);
      for (const BlockId& id : message.ids)
        reply.head += static_cast<char>(holding_of({message.home, id}));
      if (reply.head == "0" && message.id == message.ids[0]) {
        CO_TRY_STATUS(transfer_.arrivals().expect(key, from));
      }
      CO_TRY_STATUS(co_await await_rows(segments_.index(), message.home, message.ids));
      co_return reply;
    }
    case BlockMessageKind::kRefused:
      co_await kv_.load([&] {
        for (const BlockId& id : message.ids) (void)segments_.index().refused(id.version);
      });
      for (const BlockId& id : message.ids) {
        CO_TRY(bool refused, segments_.index().refused_for_good(id.version));
        reply.head += refused ? '1' : '0';
      }
      co_return reply;
    case BlockMessageKind::kVerify: {
      co_await load_blocks(segments_.index(), message.home, message.ids);
      if (message.epoch != topology_.layout()->epoch)
        co_return fail(ErrorCode::kStale, "this node has a different layout");
      CO_TRY(reply.head, co_await verify_copies(segments_, coverage_, message.home, message.ids));
      CO_TRY_STATUS(co_await await_rows(segments_.index(), message.home, message.ids));
      co_return reply;
    }
    case BlockMessageKind::kFetch: {
      CO_TRY(auto record, co_await segments_.read_record(key));
      message.owner = record.first.owner;
      message.crc = crc32c(record.second.view());
      reply.head = encode_block_message(message);
      reply.body = std::move(record.second);
      co_return reply;
    }
    case BlockMessageKind::kFetchGroup:
      co_return co_await read_block_group(runtime_.loop, segments_, message.home,
                                          std::move(message.ids));
    case BlockMessageKind::kPlaces:
      co_await kv_.load([&] { reply.head = encode_places(segments_.index(), message); });
      co_return reply;
    case BlockMessageKind::kClientActive:
      runtime_.disk.budget().note_client(runtime_.clock.now());
      co_return reply;
    case BlockMessageKind::kQueued:
      if (transfer_.arrivals().expect(key, from)) transfer_.arrivals().progress(key, from);
      co_return reply;
    case BlockMessageKind::kAbandon: {
      CO_TRY_STATUS(co_await drop_local(message.home, message.id.version));
      co_return reply;
    }
    case BlockMessageKind::kSettled: debts_.settled(message); co_return reply;
    case BlockMessageKind::kListCut:
    case BlockMessageKind::kList: {
      CO_TRY(reply.head, co_await kv_.read([&] { return serve_list(message); }));
      co_return reply;
    }
  }
  co_return fail(ErrorCode::kInvalid, "unknown block message type");
}

Task<Result<std::string>> BlockService::store_copy(BlockMessage put, Blob payload) {
  const BlockKey key{put.home, put.id};
  Arrivals::Storing storing(transfer_.arrivals(), key);
  put.chunk_crcs = chunk_crcs_of(payload.view());
  if (whole_crc(put.chunk_crcs, payload.size()) != put.crc)
    co_return fail(ErrorCode::kCorrupt, "a block was corrupted in transit");
  const bool is_copy = transfer_.arrivals().was_offered(key);
  CO_TRY_STATUS(co_await debts_.put_here(std::move(put), std::move(payload), is_copy));
  std::string answer;
  if (!coverage_.is_possible()) co_return answer;
  co_await load_block(segments_.index(), key);
  if (holding_of(key) == Holding::kUncovered) answer = static_cast<char>(Holding::kUncovered);
  co_return answer;
}

// A version that is refused for good is as good as there: it must not be sent. A pending refusal
// may be withdrawn, and whoever asks may give up its copy because of the answer.
Holding BlockService::holding_of(const BlockKey& key) {
  if (segments_.index().refused_for_good(key.id.version).value_or(false)) return Holding::kHas;
  const bool here = segments_.index().has(key);
  if (!coverage_.is_possible()) return here ? Holding::kHas : Holding::kLacks;
  if (coverage_.is_covered(key)) return here ? Holding::kHas : Holding::kCovered;
  if (here) repairs_.add(key);  // whoever asks waits for it
  return here ? Holding::kUncovered : Holding::kLacks;
}

Result<std::string> BlockService::serve_list(const BlockMessage& message) {
  // Who has adopted an epoch keeps what comes later as a debt to its replicas; so a list and the
  // debts together are complete.
  if (message.epoch > topology_.layout()->epoch)
    return fail(ErrorCode::kStale, "this node has not adopted the requested layout yet");
  size_t limit = std::min<size_t>(message.limit, kBlockIdsMax);
  if (message.kind == BlockMessageKind::kListCut) {
    const auto after = message.after ? std::optional(message.after->version) : std::nullopt;
    TRY(const BlockList cut, coverage_.list_cut(message.home, after, limit));
    return encode_block_list(cut);
  }
  BlockList list;
  TRY(std::vector<BlockIndex::Listed> found,
      segments_.index().list(message.home, message.after, limit));
  list.more = found.size() == limit;
  for (const BlockIndex::Listed& one : found) list.items.push_back({one.id, one.bytes});
  return encode_block_list(list);
}

std::vector<Job> BlockService::jobs() {
  Job compaction = compaction_job(runtime_, segments_, repairs_);
  Job space;
  space.name = "disk-space";
  space.pass = [this](Scope&) {
    pieces_.forget_stale();
    return measure_space();
  };
  space.pause = every(kRound);
  Job files = segments_.watch().job();
  std::vector<Job> all;
  all.push_back(repairs_.job());
  all.push_back(debts_.job());
  for (Job* one : {&compaction, &space, &files}) all.push_back(std::move(*one));
  if (cache_) all.push_back(cache_->job());
  if (segments_.has_slow_dirs()) all.push_back(eviction_job(runtime_, segments_));
  return all;
}

Task<Status> BlockService::measure_space() {
  DiskSpace sum;
  for (const std::string& dir : segments_.dirs()) {
    auto space = co_await runtime_.disk.space(dir);
    if (space) sum.free_bytes += space->free_bytes, sum.total_bytes += space->total_bytes;
  }
  space_ = sum;
  co_await coverage_.find_unused_codes();
  co_return Status();
}

}  // namespace covey
