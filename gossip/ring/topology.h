// Topology: what the storage layers may know of the cluster: the layout this node has adopted, and
// hints from gossip about which nodes are reachable. Hints steer routing only; safety never depends
// on them.
#pragma once

#include <memory>
#include <optional>

#include "base/async/clock.h"
#include "base/async/disk_waits.h"
#include "base/core/ids.h"
#include "gossip/ring/layout.h"

namespace covey {

class Topology {
 public:
  virtual ~Topology() = default;
  virtual NodeId self() const = 0;
  // The newest state this node has durably adopted. Never null once the node serves; a later call
  // may return a newer one.
  virtual std::shared_ptr<const LayoutState> layout() const = 0;
  // Whether gossip considers the node alive. self() is always alive.
  virtual bool alive(const NodeId& node) const = 0;
  // Smoothed round trip; 0 for self, a large guess when unknown.
  virtual Duration round_trip(const NodeId& node) const = 0;
  virtual bool same_zone(const NodeId& node) const = 0;
  // As MemberView::distant. The line to such a node may be metered, so routine work asks it seldom.
  virtual bool is_distant(const NodeId&) const { return false; }
  // The round trip between any two nodes, as they announce it, so all nodes come to the same value.
  // 0: they are near each other.
  virtual Duration distance(const NodeId&, const NodeId&) const { return Duration(0); }
  // False: the node has announced none. It may just not have measured them yet.
  virtual bool has_distances_of(const NodeId&) const { return has_distances(); }
  // False: all distances are 0.
  virtual bool has_distances() const { return false; }
  // In the node's data directories, as last announced. 0: unknown.
  virtual uint64_t free_bytes(const NodeId&) const { return 0; }
  // Zero, unless the node has just said that a disk of it is slow.
  virtual DiskWait disk_wait(const NodeId&) const { return {}; }
  // Until when requests go on beyond their deadlines, because a disk is slow and a majority is
  // alive.
  virtual std::optional<TimePoint> patient_until() const { return std::nullopt; }
  // A gateway may be switched off for good, so it must never have the only copy of a write.
  virtual bool is_gateway() const { return false; }
};

// Where the keys of one bucket's index shard live: hash(bucket, shard) modulo the partitions. Fixed
// for ever.
PartitionId shard_partition(const BucketId& bucket, uint32_t shard, uint32_t partitions);
// Which index shard of `shards` a key belongs to (XXH3 of the key). Fixed for ever.
uint32_t shard_of_key(std::string_view key, uint32_t shards);
// All bucket registers live in one partition, so that listing the buckets is one quorum range.
PartitionId buckets_partition(uint32_t partitions);

}  // namespace covey
