// BlockRepair: fetches the blocks of a partition that this replica lacks, and lets go of those of
// partitions that it no longer replicates.
//
// The other replicas list the blocks that they have. Rows alone do not tell: a block reference
// keeps blocks whose own row is gone. Afterwards the rows say whether any block is still missing.
// Whoever needs a partition's blocks asks here: a change of the layout, the resync, the scrub. Each
// partition catches up once at a time; a second caller waits, and finds most of it done.
//
// Many small blocks are fetched only after they have been listed, in the order of the source's
// disk. The source then seeks little, and blocks that were written together stay together.
//
// Of a version that other replicas have cut down, this one takes only its column
// (store/block/coverage.h).
//
// An arbiter fetches nothing. It is complete while it lacks none of the blocks that it was given.
//
// Blocks that are written meanwhile come by themselves, as debts of the nodes that take them under
// this layout epoch. Only lists of such nodes count. So this works for a replica of the current
// layout, for one of the next, and for one that was away.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "base/async/runtime.h"
#include "base/async/turns.h"
#include "gossip/ring/topology.h"
#include "store/block/block_service.h"
#include "store/block/place_order.h"
#include "store/quorum/replicas.h"
#include "store/sync/block_checks.h"
#include "store/sync/hand_over.h"
#include "store/sync/named_blocks.h"

namespace covey {

class BlockRepair {
 public:
  // Everything outlives it.
  BlockRepair(Runtime runtime, Kv& kv, const Topology& topology, BlockService& blocks);

  struct Report {
    uint64_t blocks_missing = 0, bytes_missing = 0;  // found not to be here
    uint64_t blocks_fetched = 0, bytes_fetched = 0;
    uint64_t blocks_lost = 0;    // named by a row, and no replica has them
    bool has_all_lists = false;  // every other replica has listed its blocks
  };
  // When it completes this node has, durably, every block of the partition that the other replicas
  // of every live layout version had when it began, as far as they answered, and every block that
  // this replica's rows name. When all have answered, repairs that nobody can make and no row needs
  // are given up. Where this node is to keep the partition alone it has read all it has before.
  // Stop it and call again: it goes on where it was. A pass that began before `since`, or before
  // this node lost a block, is finished and then repeated. Any number of partitions at a time; they
  // share one pace. Errors: kInvalid (this node is no replica), kUnavailable (no replica answered,
  // or one is silent and a block that the rows name is nowhere else), kStale (the layout changed
  // meanwhile), kTimeout, kNoSpace, kCorrupt, kIo. After calls that timed out without fetching a
  // block, it may exceed `deadline` by up to two minutes.
  Task<Result<Report>> catch_up(PartitionId partition, TimePoint deadline, TimePoint since = {});
  // Fetches only the blocks that the rows at `places` name, and removes the places that are done.
  // REQUIRES: checks().was_complete(); `places` outlives the task. Errors: as catch_up.
  Task<Status> check_rows(PartitionId partition, std::set<std::string>& places, TimePoint deadline);

  // Drops this node's blocks of a partition that it is no replica of, each after all data nodes had
  // it. Errors: kInvalid (it is a replica), kUnavailable (a replica does not answer; some may be
  // dropped), kStale (the layout changed meanwhile).
  Task<Status> purge(PartitionId partition, TimePoint deadline) {
    checks_.forget(partition);
    return hand_over_.purge(partition, deadline);
  }

  // Whether this node knows of objects that cannot be read in full (losses.h). May be empty.
  std::function<bool()> knows_lost_objects;
  // Of the small blocks that are sorted at once. They are looked up at random, so their part of the
  // index should fit into the page cache.
  PlaceOrder::Limits backlog_limits{2 * kMiB, 1'000'000};
  // Small blocks in a page of a list. Fewer are fetched at once, and a source sorts each group.
  size_t backlog_from = kFetchGroupBlocksMax;
  // What the calls of catch_up() have shown.
  BlockChecks& checks() { return checks_; }

  // Bytes of the partition's blocks here.
  uint64_t estimate(PartitionId partition) const;

  // Of all calls since start; `missing` counts down as blocks arrive.
  struct Progress {
    uint64_t partitions = 0;  // under way
    uint64_t blocks_missing = 0, bytes_missing = 0;
    uint64_t blocks_fetched = 0, bytes_fetched = 0;
    uint64_t blocks_lost = 0;
  };
  const Progress& progress() const { return progress_; }

 private:
  static constexpr size_t kListedAtOnce = 1024;  // of a partition's blocks

  struct Walk {  // through a list
    std::optional<BlockId> after;
    bool whole = false;
  };
  // Through a node's blocks. It is whole only when the backlog has been fetched too.
  struct BlockWalk : Walk {
    std::unique_ptr<PlaceOrder> backlog;  // small blocks up to `after` that are still to be fetched
    bool listed = false;                  // to the end
    bool fetches = false;                 // the backlog, before any more is listed
    bool may_postpone = true;
  };
  // How far a call has come. One that follows a timeout goes on here: just to look at a large
  // partition may take longer than a call.
  struct Place {
    uint32_t epoch = 0;
    TimePoint began;
    std::map<NodeId, Walk> cut;  // of the other replicas
    std::map<NodeId, BlockWalk> blocks;
    Walk own_cut;
    std::optional<NamedBlocks> names;
    BlockChecks::Losses losses;  // when the first call began
    bool lacking = false;        // a block of an object could not be had
    int fruitless = 0;           // calls in a row that timed out without fetching a block
  };
  struct CatchUp {  // what one call of catch_up works on
    PartitionId partition;
    uint32_t epoch;
    TimePoint deadline;
    std::vector<NodeId> others;  // nearest first
    size_t near = 0;             // of these, from the first on, are about as near
    Report report;
    std::optional<BlockId> unrestored = {};  // a replica that is needed for it does not answer
    std::unique_ptr<Place> place = {};
  };
  struct Wanted {
    BlockId id;
    uint64_t bytes = 0;
    bool listed = true;  // the node has this very block, and not just another one of its stripe
    bool exact = false;  // else `bytes` is only the part that a row names
    size_t rank = 0;     // lower ones are fetched first
    bool is_small() const { return listed && bytes <= 64 * kKiB; }
  };
  struct Batch {                        // fetches under way
    NodeId node;                        // that has listed them
    std::vector<NodeId> sources;        // that most likely have all of it
    uint64_t open = 0, open_bytes = 0;  // counted as missing in progress_
  };

  CatchUp begin(PartitionId partition, const Replicas& replicas, TimePoint deadline) const;
  Status still(const CatchUp& run) const;
  bool lacks(const BlockKey& key) const;
  void want(PartitionId partition, Wanted exists, std::vector<Wanted>& wanted) const;
  Task<Status> adopt_cut(CatchUp& run, NodeId node, Duration within);
  std::unique_ptr<Place> take_place(PartitionId partition, uint32_t epoch);
  Task<Status> run_through(CatchUp& run);
  Task<Status> from_all(CatchUp& run, size_t& silent);
  Task<Status> complete_cut(CatchUp& run);
  Task<void> leave_out_lost(const CatchUp& run, std::vector<Wanted>& wanted);
  Task<Result<FetchedBlock>> restore(CatchUp& run, BlockKey key, TimePoint deadline);
  Task<Status> from_node(CatchUp& run, NodeId node, Duration within);
  Task<Status> list_some(CatchUp& run, NodeId node, BlockWalk& walk, Duration within);
  std::vector<Wanted> take_for_backlog(const BlockWalk& walk, std::vector<Wanted>& wanted) const;
  Task<Status> postpone(CatchUp& run, NodeId node, BlockWalk& walk, std::vector<Wanted> small,
                        Duration within);
  Task<Status> fetch_backlog(CatchUp& run, NodeId node, BlockWalk& walk);
  static void abandon_backlog(BlockWalk& walk, const Error& error);
  Task<Status> fetch_all(CatchUp& run, NodeId node, std::vector<Wanted> wanted);
  Task<Status> fetch_some(CatchUp& run, Batch& batch, std::span<const Wanted> some);
  Task<Result<FetchedBlock>> obtain(CatchUp& run, Batch& batch, BlockKey key, bool listed);
  Task<Status> check_all_rows(CatchUp& run, size_t silent);
  Task<Status> check_named(CatchUp& run, NamedBlocks::Some some, size_t silent);
  Task<Status> look_everywhere(CatchUp& run, std::vector<Wanted> wanted, size_t silent,
                               bool of_objects);

  Runtime runtime_;
  Kv& kv_;
  const Topology& topology_;
  BlockService& blocks_;
  Turns<PartitionId> turns_;  // to catch up
  HandOver hand_over_;
  BlockChecks checks_;
  std::map<PartitionId, std::unique_ptr<Place>> places_;  // of calls that ran out of time
  std::map<PartitionId, int> fruitless_;                  // as Place::fruitless, for check_rows()
  Progress progress_;
};

}  // namespace covey
