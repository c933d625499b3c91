// RegisterService: the door to registers.h on a node. Every node runs one. It puts the parts
// together, bounds how many writes are under way, and answers other nodes.
//
//   replica.h   answers as one of a partition's replicas
//   holder.h    holds partitions and writes their keys
//   router.h    brings a mutation to the partition's holder
//   reader.h    reads a key, ranges.h lists keys
//   local_reads.h  reads without a quorum: under the leases of leases.h and grants.h, or stale
//   event_stream_holder.h  reads the changes of buckets with subscribers
//
// Loop thread only.
#pragma once

#include <memory>
#include <vector>

#include "base/core/level.h"
#include "store/register/event_stream_holder.h"
#include "store/register/event_stream_recorder.h"
#include "store/register/fences.h"
#include "store/register/local_reads.h"
#include "store/register/proposals.h"
#include "store/register/ranges.h"

namespace covey {

inline constexpr size_t kRegisterCallsMax = 8192;  // mutations under way on this node

class RegisterService final : public Registers, public PeerHandler {
 public:
  // Raises the boot epoch durably, then serves. Everything handed in outlives the service. The
  // caller registers it: peers.serve(PeerService::kRegister, *service). Errors: kCorrupt, kNoSpace.
  static Task<Result<std::unique_ptr<RegisterService>>> open(
      Runtime& runtime, Kv& kv, Topology& topology, Peers& peers,
      std::vector<const RegisterTable*> tables);
  // REQUIRES: stopped.
  ~RegisterService() override = default;
  // New mutations are refused; completes when no background work is left.
  Task<void> stop();

  // The topology adopted another layout epoch.
  void on_epoch_change() { holdings_.drop_all(), leases_.drop_all(); }
  // While it stands by, this node neither serves nor writes any register: kUnavailable. For a start
  // of which it is not known yet whether the disk forgot something.
  void stand_by(bool stands_by) { placement_.stand_by(stands_by); }

  Task<Result<std::string>> mutate(RegisterKey key, Mutation mutation, TimePoint deadline) override;
  Task<Result<ReadResult>> read(RegisterKey key, bool with_inline, Fence fence,
                                TimePoint deadline) override;
  Task<Result<RangePage>> range(RangeQuery query, TimePoint deadline) override;
  Task<Result<ReadResult>> read_as(ReadMode mode, RegisterKey key, bool with_inline, Fence fence,
                                   TimePoint deadline) override;
  Task<Status> put_attachments(PartitionId partition, std::vector<Attachment> rows, Fence fence,
                               TimePoint deadline) override;
  Task<Result<std::string>> read_attachment(PartitionId partition, VersionId owner,
                                            std::string suffix, TimePoint deadline) override;
  Task<Status> fence(PartitionId partition, Fence fence, TimePoint deadline) override;
  Task<Result<std::vector<WallTime>>> clocks(PartitionId partition, TimePoint deadline) override;
  SiteShortcuts* shortcuts() override { return spans_sites(calls_.topology()) ? &near_ : nullptr; }
  Result<LocalState> local(const RegisterKey& key) override;

  // The partition's holder makes the key's state one that a quorum (of both sets while joint)
  // reports under one rank, and a rank above `above` unless the key is missing there. Errors:
  // kUnavailable.
  Task<Status> settle_key(RegisterKey key, Rank above, TimePoint deadline);
  LocalReads& local_reads() { return local_reads_; }

  // What anti-entropy does here.
  Replica& replica() { return replica_; }
  Acceptor& acceptor() { return replica_.acceptor(); }
  EventStreamHolder& streams() { return streams_; }
  const TableSet& tables() const { return tables_; }
  Levels levels() const;

  Task<Result<PeerMessage>> serve(NodeId from, PeerMessage request) override;

 private:
  RegisterService(Runtime& runtime, Kv& kv, Topology& topology, Peers& peers,
                  std::vector<const RegisterTable*> tables, uint32_t boot);

  // A proposal is executed once; its copies get the first one's answer.
  Task<Reply> serve_proposal(NodeId from, ProposeRequest& request);
  // What is asked of a replica of the key's partition, or of its holder.
  Task<Reply> serve_placed(NodeId from, Request& request);
  Task<Reply> serve_holder(NodeId from, Request& request);

  Clock& clock_;
  Kv& kv_;
  const TableSet tables_;
  const uint32_t boot_;
  Scope scope_;
  Placement placement_;
  Holdings holdings_;
  LeaseGrants grants_;
  Replica replica_;
  ReplicaCalls calls_;
  NearReplica near_;
  CommitNotices notices_;
  Fences fences_;
  EventStreamRecorder recorder_;
  Holder holder_;
  EventStreamHolder streams_;
  Router router_;
  KeyReader reader_;
  RangeReader ranges_;
  ReadLeases leases_;
  LocalReads local_reads_;
  ProposalBook proposed_;  // to this node
  size_t in_flight_ = 0;
};

}  // namespace covey
