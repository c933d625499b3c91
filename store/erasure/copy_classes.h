// CopyClasses: a copy shares the blocks of its source, and its head may stand in another partition.
// That partition's first live replica tells the blocks' replicas the copy's class, in every pass.
// They keep it in a row of their own, which counts while the copy's block reference stands.
//
// Loop thread only.
#pragma once

#include <functional>
#include <map>

#include "base/async/runtime.h"
#include "gossip/ring/topology.h"
#include "proto/peers.h"
#include "store/block/block_index.h"
#include "store/erasure/messages.h"

namespace covey {

class CopyClasses {
 public:
  CopyClasses(Runtime runtime, Kv& kv, Peers& peers, const Topology& topology,
              const BlockIndex& index)
      : runtime_(runtime), kv_(kv), peers_(peers), topology_(topology), index_(index) {}

  // ---- where the copy's head is
  void add(PartitionId home, CopyClass copy) { untold_[home].push_back(std::move(copy)), ++count_; }
  bool is_full() const { return count_ >= kErasureItemsMax; }
  // A replica that misses it hears it in the next pass.
  Task<void> tell();

  // ---- where its blocks are. Errors: as Kv.
  Task<Status> keep(PartitionId home, std::vector<CopyClass> copies);
  // The classes of the copies that use the version. Errors: as Kv.
  Result<std::vector<std::string>> of(PartitionId home, const VersionId& version);

 private:
  Runtime runtime_;
  Kv& kv_;
  Peers& peers_;
  const Topology& topology_;
  const BlockIndex& index_;
  std::map<PartitionId, std::vector<CopyClass>> untold_;
  size_t count_ = 0;
};

}  // namespace covey
