// BlockService: blocks replicated over the replicas of their home partition. It answers the other
// nodes' questions about blocks and joins the parts, each of which has a header: block_writes.h,
// block_reads.h, block_debts.h, repair_queue.h, block_transfer.h, coverage.h, stripe_restorer.h,
// block_cache.h.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/async/jobs.h"
#include "base/async/memory_budget.h"
#include "base/async/runtime.h"
#include "base/core/level.h"
#include "gossip/ring/topology.h"
#include "proto/peers.h"
#include "store/block/block_cache.h"
#include "store/block/block_debts.h"
#include "store/block/block_messages.h"
#include "store/block/block_reads.h"
#include "store/block/block_transfer.h"
#include "store/block/block_writes.h"
#include "store/block/blocks.h"
#include "store/block/piece_server.h"
#include "store/block/repair_queue.h"
#include "store/block/segment_store.h"

namespace covey {

class BlockService : public Blocks, public PeerHandler {
 public:
  // Registers itself as the handler of PeerService::kBlock. Everything outlives it; `scope` is
  // joined by its owner.
  BlockService(Runtime runtime, Scope& scope, MemoryBudget& memory, Kv& kv, Peers& peers,
               const Topology& topology, SegmentStore& segments);

  // What goes on in the background: repairs, copies that are owed, compaction, free space.
  std::vector<Job> jobs();
  // For SegmentStore::open.
  void recovered(BlockKey key) { debts_.recovered(key); }

  Task<Status> put(PartitionId home, BlockId id, BlockOwner owner, Blob payload, TimePoint deadline,
                   PlaceInBody place = {}) override;
  bool is_paced(PartitionId home) const override { return writes_.is_paced(home); }
  Task<Status> put_any_copy(PartitionId home, BlockId id, BlockOwner owner, Blob payload,
                            TimePoint deadline, PlaceInBody place = {}) override;
  Task<Result<Blob>> get(PartitionId home, BlockId id, uint32_t offset, uint32_t size,
                         TimePoint deadline, CheckedBy by = CheckedBy::kChecksums,
                         bool sealed = false) override;
  Task<bool> lost(PartitionId home, std::vector<BlockId> ids, TimePoint deadline) override;
  uint32_t read_step(PartitionId home, BlockId id) const override;
  bool has_hard_disks() const override { return !segments_.options().hard_disk_dirs.empty(); }
  size_t carried_bytes_max() const override {
    return has_hard_disks() && has_slow_flushes() ? segments_.options().carried_bytes_max : 0;
  }
  // Virtual disks often claim to rotate.
  std::function<bool()> has_slow_flushes = [] { return true; };
  Task<void> prefetch(std::vector<BlockKey> blocks) override {
    return segments_.reader().prefetch(std::move(blocks));
  }
  Task<Status> drop_local(PartitionId home, VersionId version,
                          RefusalTerm term = RefusalTerm::kPermanent) override;
  void abandon(PartitionId home, VersionId version) override { writes_.abandon(home, version); }
  void note_client() override { transfer_.note_client(); }
  Usage usage() const override;
  // Whether the block is durable on this node by the deadline.
  Task<bool> await_copy(BlockKey key, TimePoint deadline);
  Levels levels() const;

  // ---- for store/sync
  SegmentStore& segments() { return segments_; }
  BlockTransfer& transfer() { return transfer_; }
  BlockFetcher& fetcher() { return fetcher_; }
  Coverage& coverage() { return coverage_; }
  StripeRestorer& restorer() { return restorer_; }
  RepairQueue& repairs() { return repairs_; }

  Task<Result<PeerMessage>> serve(NodeId from, PeerMessage request) override;

 private:
  Task<Result<std::string>> store_copy(BlockMessage put, Blob payload);
  Result<std::string> serve_list(const BlockMessage& message);
  Holding holding_of(const BlockKey& key);
  Task<Status> measure_space();

  Runtime runtime_;
  Scope& scope_;
  MemoryBudget& memory_;
  Kv& kv_;
  const Topology& topology_;
  SegmentStore& segments_;
  BlockTransfer transfer_;
  BlockFetcher fetcher_;
  Coverage coverage_;
  StripeRestorer restorer_;
  BlockDebts debts_;
  RepairQueue repairs_;
  BlockWrites writes_;
  BlockReads reads_;
  PieceServer pieces_;
  std::unique_ptr<BlockCache> cache_;  // null: none is set
  DiskSpace space_;
};

}  // namespace covey
