// SyncServer: what this replica answers when another one compares (PeerService::kSync). It tells
// only what is durable here.
//
// Loop thread only.
#pragma once

#include <set>

#include "store/sync/own_rows.h"
#include "store/sync/partition_roots.h"
#include "store/sync/sync_peers.h"

namespace covey {

class SyncServer final : public PeerHandler {
 public:
  // Everything outlives it.
  SyncServer(Loop& loop, Kv& kv, RegisterService& registers, const Topology& topology,
             const SyncPeers& peers, const OwnRows& own, PartitionRoots& roots)
      : loop_(loop),
        kv_(kv),
        registers_(registers),
        topology_(topology),
        peers_(peers),
        own_(own),
        roots_(roots) {}

  Task<Result<PeerMessage>> serve(NodeId from, PeerMessage request) override;
  uint64_t rows_served() const { return rows_served_; }  // since this process started
  // Whether the node has told of a new connection since the last call.
  bool has_reconnected(const NodeId& node) { return reconnected_.erase(node) > 0; }

 private:
  Task<Result<SyncReply>> answer(NodeId from, SyncRequest request);
  Task<Result<SyncReply>> answer_roots(SyncRequest request);
  Result<SyncReply> answer_compare(const SyncRequest& request) const;
  Result<SyncReply> answer_log(const NodeId& from, const SyncRequest& request);
  Result<SyncReply> answer_pull(const SyncRequest& request);
  Task<void> add_moved_bodies(NodeId to, PartitionId partition, SyncReply& reply);
  Result<SyncReply> answer_prove(const SyncRequest& request) const;

  Loop& loop_;
  Kv& kv_;
  RegisterService& registers_;
  const Topology& topology_;
  const SyncPeers& peers_;
  const OwnRows& own_;
  PartitionRoots& roots_;
  uint64_t rows_served_ = 0;
  std::set<NodeId> reconnected_;
};

}  // namespace covey
