// RowDelivery: brings rows to replicas that missed them: hints that are kept here for replicas
// that were away, and rows that a replica is known to lack.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "gossip/ring/topology.h"
#include "store/merged/calls.h"
#include "store/merged/local_rows.h"
#include "store/meta/kv.h"
#include "store/meta/range_scan.h"

namespace covey {

inline constexpr size_t kOwedMax = 65536;  // rows owed to replicas; beyond: the next comparison

class RowDelivery {
 public:
  RowDelivery(Runtime runtime, Kv& kv, const Topology& topology, LocalRows& local,
              MergedCalls& calls, NodeId self);

  // The node lacks this row. Kept in memory only, since comparing replicas finds it, too.
  void owe(const NodeId& node, const RegisterKey& key);
  Job job();
  uint64_t owed() const { return owed_count_; }
  uint64_t handed_over() const { return handed_over_; }  // since the start

 private:
  Task<Status> pass(Scope& scope);
  Task<Status> hand_over(Scope& scope);
  Task<Status> hand_over_one(std::string hint_key, RegisterKey key);
  Task<void> pay_owed(NodeId node);

  Runtime runtime_;
  Kv& kv_;
  const Topology& topology_;
  LocalRows& local_;
  MergedCalls& calls_;
  NodeId self_;
  std::map<NodeId, std::set<std::pair<PartitionId, std::string>>> owed_;  // partition, place
  size_t owed_count_ = 0;
  RangeScan hints_{kv_, table_begin(TableId::kHints)};
  TimePoint count_hints_at_;
  uint64_t handed_over_ = 0;
};

}  // namespace covey
