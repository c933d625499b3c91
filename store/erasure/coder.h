// Coder: trades this node's copies of a version for its column, and back.
//
// A replica first *prepares*: it reads its column, or computes it, and writes a row. It *cuts* the
// version down when all other replicas say that they have prepared, too. Nobody is told to drop
// anything: each replica asks for itself. docs/internals/adr/0020-erasure-coding.md has the rules,
// and what is lost without each. A conversion to the other code takes the same two steps.
//
// Loop thread only. One call at a time, apart from has_column().
#pragma once

#include <set>

#include "base/async/work_budget.h"
#include "store/block/block_service.h"
#include "store/erasure/messages.h"

namespace covey {

class Coder {
 public:
  Coder(Runtime runtime, Kv& kv, Peers& peers, const Topology& topology, BlockService& blocks,
        WorkBudget& budget)
      : runtime_(runtime),
        kv_(kv),
        peers_(peers),
        topology_(topology),
        blocks_(blocks),
        budget_(budget) {}

  // Errors of all: kCancelled, kStale (the layout has changed, or the version was dropped),
  // kNotFound (a block is lost), kUnavailable, kNoSpace, kOverloaded, kCorrupt, kIo.
  Task<Status> prepare(PartitionId home, Coding coding);
  struct Cut {
    size_t confirmed = 0;          // versions that all replicas have prepared
    uint64_t freed_bytes = 0;      // of full copies
    uint64_t converted_bytes = 0;  // of objects that had the other code
  };
  // Cuts down those of them that all replicas have prepared.
  // `tells`: the others hear that it is worth asking.
  Task<Result<Cut>> cut(PartitionId home, std::vector<Coding> codings, bool tells);
  // False also if a replica does not answer.
  Task<bool> has_lost_block(PartitionId home, Coding coding);
  // Gets all data blocks back.
  Task<Status> undo(PartitionId home, Coding coding);
  Task<Status> move_to_slow(PartitionId home, VersionId version);

  // Has compaction take the segments from which cut() has freed blocks, also those that are mostly
  // in use. Call it once in a pass: after each cut, a segment would be rewritten again and again.
  void compact_thinned();

  // This replica's yes.
  bool has_column(PartitionId home, uint32_t epoch, const Coding& coding) const;

 private:
  const BlockIndex& index() const { return blocks_.segments().index(); }
  std::optional<uint8_t> column_at(PartitionId home, uint32_t epoch, ErasureCode code) const;
  std::vector<BlockId> share_of(PartitionId home, const Coding& coding, uint8_t column) const;
  Task<Status> bring_here(BlockKey key);
  Task<Result<std::string>> ask(NodeId node, ErasureMessage message);
  Task<Status> cut_one(PartitionId home, uint32_t epoch, Coding coding, Cut& total);
  Task<Status> move_out(PartitionId home, std::vector<BlockIndex::Listed> kept, bool slow);

  Runtime runtime_;
  Kv& kv_;
  Peers& peers_;
  const Topology& topology_;
  BlockService& blocks_;
  WorkBudget& budget_;
  std::set<uint64_t> thinned_;
};

}  // namespace covey
