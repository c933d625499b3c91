// SyncPeers: asks the other replicas of a partition to compare it with this node's
// (PeerService::kSync). An answer under another layout epoch is none.
//
// Loop thread only.
#pragma once

#include <algorithm>
#include <map>
#include <vector>

#include "base/async/runtime.h"
#include "base/async/work_budget.h"
#include "gossip/ring/topology.h"
#include "proto/peers.h"
#include "store/quorum/replicas.h"
#include "store/sync/sync_messages.h"

namespace covey {

inline constexpr Duration kSyncStep = std::chrono::seconds(5);  // one message
inline constexpr size_t kSettlesAtOnce = 16;  // keys that their holder is to write again

// Of background work on blocks. It is short, so that a node that is stopped need not wait long.
inline constexpr Duration kBlocksTurn = std::chrono::seconds(8);

class SyncPeers {
 public:
  // Everything outlives it.
  SyncPeers(Runtime runtime, const Topology& topology, Peers& peers)
      : runtime_(runtime), topology_(topology), peers_(peers) {}

  NodeId self() const { return peers_.self(); }
  uint64_t connection(NodeId node) const { return peers_.connection(node); }
  // The partition's replicas now. Errors: kInvalid (this node is none of them).
  Result<Replicas> place(PartitionId partition) const;
  // Whether the layout is still the one of `at`.
  bool current(const Replicas& at) const { return topology_.layout()->epoch == at.epoch; }

  Task<Result<SyncReply>> ask(NodeId node, SyncRequest request, TimePoint deadline);
  void tell_reconnected(NodeId node);
  struct Answer {
    NodeId node;
    SyncReply reply;
  };
  // All others at once: the answers of those that give one.
  Task<std::vector<Answer>> ask_others(Replicas at, SyncRequest request, TimePoint deadline);

  // After a step of a comparison. All partitions share one pace.
  Task<void> rest_since(TimePoint began);
  // How many rows to pull from the node at once. Their answer shares its connection with ballots
  // and reads, so on a slow line it has to be short.
  size_t rows_to_pull(const NodeId& node) const;
  void pull_took(const NodeId& node, size_t rows, Duration took);

  // For one message of work that has until `deadline`.
  TimePoint step(TimePoint deadline) const {
    return std::min(deadline, runtime_.clock.after(kSyncStep));
  }

  // Makes all running work end soon.
  void stop() { stopped_ = true; }
  bool stopped() const { return stopped_; }
  // Whether work that has until `deadline` is to end.
  bool over(TimePoint deadline) const { return stopped_ || runtime_.clock.now() >= deadline; }

 private:
  Runtime runtime_;
  const Topology& topology_;
  Peers& peers_;
  std::map<NodeId, size_t> rows_to_pull_;
  TimePoint rested_at_;  // when the last step has had its rest
  bool stopped_ = false;
};

}  // namespace covey
