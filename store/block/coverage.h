// Coverage: which blocks this node needs. Of most versions it needs all. Of a version that was cut
// down it needs only its column; it is *covered* for a pair when it has that, or both data blocks.
// Any two covered replicas restore the pair (docs/internals/adr/0020-erasure-coding.md).
//
// Loop thread only.
#pragma once

#include <optional>
#include <vector>

#include "gossip/ring/topology.h"
#include "store/block/block_index.h"
#include "store/block/block_messages.h"
#include "store/block/pairs.h"

namespace covey {

// This node's row of a version that is coded, or about to be. The row says that this node's column
// was read or written after the request to code it came.
struct CodedRow {
  uint32_t pairs = 0;  // from the first on; a last block without a partner stays three copies
  bool cut = false;    // all three replicas had their columns, so the copies are not needed
};

class Coverage {
 public:
  Coverage(Kv& kv, const Topology& topology, const BlockIndex& index)
      : kv_(kv), topology_(topology), index_(index) {}

  // Whether any version in the cluster may be coded.
  bool is_possible() const;
  // nullopt: this node needs every block of the partition, if any.
  std::optional<uint8_t> column(PartitionId home) const;
  // Puts the node first that has the block's column.
  void keeper_first(const BlockKey& key, std::vector<NodeId>& nodes) const;

  // A row that cannot be read is none: then this node needs more, never less.
  std::optional<CodedRow> row(PartitionId home, const VersionId& version) const;
  static void remember(WriteBatch& batch, PartitionId home, const VersionId& version, CodedRow row);
  static void forget(WriteBatch& batch, PartitionId home, const VersionId& version);
  // The partition's rows from behind `after` on. Errors: kCorrupt, kIo.
  Result<std::vector<std::pair<VersionId, CodedRow>>> rows(PartitionId home,
                                                           std::optional<VersionId> after,
                                                           size_t limit) const;

  // What this node has to get, given that the block exists. Empty: it is covered.
  std::vector<BlockId> lacking(const BlockKey& key) const;
  bool is_covered(const BlockKey& key) const { return lacking(key).empty(); }
  bool is_cut(const BlockKey& key) const;
  bool has_column(PartitionId home, const VersionId& version, uint32_t pairs, uint8_t column) const;

  // For a replica that is new: it takes only its column of these versions, which another replica
  // has cut down. Errors: as Kv::write.
  Task<Status> adopt(PartitionId home, std::vector<BlockList::Item> cut);

 private:
  Kv& kv_;
  const Topology& topology_;
  const BlockIndex& index_;
};

}  // namespace covey
