// Coverage: which blocks this node needs. Of most versions it needs all. Of a version that was cut
// down it needs only its column; it is *covered* for a stripe when it has that, or all data blocks.
// While a version is converted, it has to be covered under both codes
// (docs/internals/adr/0020-erasure-coding.md).
//
// Loop thread only.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "gossip/ring/topology.h"
#include "store/block/block_index.h"
#include "store/block/block_messages.h"
#include "store/block/coded_rows.h"

namespace covey {

class Coverage {
 public:
  Coverage(Kv& kv, const Topology& topology, const BlockIndex& index)
      : kv_(kv), topology_(topology), index_(index) {}

  // Whether any version in the cluster may be coded.
  bool is_possible() const;
  // nullopt: this node needs every block that has this code, if any.
  std::optional<uint8_t> column(PartitionId home, ErasureCode code = ErasureCode::kNarrow) const;
  // Puts the nodes first that have the column of a data block.
  void keeper_first(const BlockKey& key, std::vector<NodeId>& nodes) const;

  CodedRows rows(PartitionId home, const VersionId& version) const;
  // REQUIRES: the batch is written in this turn of the loop.
  void remember(WriteBatch& batch, PartitionId home, const VersionId& version, ErasureCode code,
                CodedRow row);
  static void forget(WriteBatch& batch, PartitionId home, const VersionId& version,
                     ErasureCode code);

  // False: the partition has no row of this code. It is known only with five replicas, where
  // find_unused_codes() keeps it current.
  bool may_use(PartitionId home, ErasureCode code) const {
    return !unused_.contains({home, code}) && is_possible();
  }
  Task<void> find_unused_codes();

  // What this node has to get, given that the block exists. Empty: it is covered.
  std::vector<BlockId> lacking(const BlockKey& key) const;
  bool is_covered(const BlockKey& key) const { return lacking(key).empty(); }
  bool is_cut(const BlockKey& key) const;
  // The data blocks of the block's stripes, under both codes.
  std::vector<BlockId> stripe_data(const BlockKey& key) const;
  // Whether this node has the data blocks [first, end) of the version.
  bool has_data(PartitionId home, const VersionId& version, uint32_t first, uint32_t end) const;

  // The answer to kListCut. Errors: kCorrupt, kIo.
  Result<BlockList> list_cut(PartitionId home, std::optional<VersionId> after, size_t limit) const;
  // For a replica that is new: it takes only its column of these versions, which another replica
  // has cut down. Errors: as Kv::write.
  Task<Status> adopt(PartitionId home, std::vector<BlockList::Item> cut);

 private:
  Kv& kv_;
  const Topology& topology_;
  const BlockIndex& index_;
  std::set<std::pair<PartitionId, ErasureCode>> unused_;
};

}  // namespace covey
