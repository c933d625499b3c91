// LeftPartitions: finds and purges what this node still stores of partitions that it no longer
// replicates.
//
// Loop thread only.
#pragma once

#include <functional>
#include <set>

#include "store/register/replica.h"

namespace covey {

class LeftPartitions {
 public:
  struct Deps {  // everything outlives the object; the functions may be empty
    Clock& clock;
    Kv& kv;
    Replica& replica;
    const Topology& topology;
    const std::function<uint64_t(PartitionId)>& block_bytes;
    const std::function<Task<Status>(PartitionId, TimePoint)>& purge_blocks;
  };
  explicit LeftPartitions(Deps deps) : deps_(deps) {}

  // The look-ups of update(), for Kv::load. REQUIRES: a layout.
  std::set<PartitionId> find() const;
  void update() { left_ = find(); }
  size_t size() const { return left_.size(); }
  // Tries each partition once, unless the scope stops.
  Task<void> purge(const Scope& scope);

 private:
  bool has_left(PartitionId partition) const;

  Deps deps_;
  std::set<PartitionId> left_;
};

}  // namespace covey
