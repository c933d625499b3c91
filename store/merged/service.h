// MergedRows: the rows of available buckets. It has the interface of registers, but another
// promise: a node accepts a write even if it reaches only one replica, or none, and delivers the
// row to the other replicas later (docs/internals/adr/0005-available-buckets.md).
//
// A replica coordinates a write: the gateway's own node, or the nearest that answers. It reads the
// rows of a majority (or of all that answer), joins them, makes the result durable here, and sends
// it to the other replicas. The write is acknowledged when a majority has the row, or when no other
// replica answers in time. If no replica answers at all, the gateway's node keeps the row as a
// hint, and delivers it when a replica returns ("sloppy quorum", Dynamo, SOSP'07).
//
// Each part has a header: writes.h, calls.h, local_rows.h, row_delivery.h, clock.h.
//
// Loop thread only.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "base/core/level.h"
#include "gossip/ring/topology.h"
#include "proto/peers.h"
#include "store/merged/calls.h"
#include "store/merged/clock.h"
#include "store/merged/local_rows.h"
#include "store/merged/row.h"
#include "store/merged/row_delivery.h"
#include "store/merged/writes.h"
#include "store/meta/kv.h"
#include "store/register/service.h"

namespace covey {

class MergedRows final : public Registers, public PeerHandler {
 public:
  // Everything outlives it. The caller registers it: peers.serve(PeerService::kAvailable, *this).
  MergedRows(Runtime runtime, Kv& kv, RegisterService& registers, const Topology& topology,
             Peers& peers);

  // Hands over hints and what is owed.
  Job job() { return delivery_.job(); }
  // Refuses all requests from now on: nothing is acknowledged, nothing is begun.
  Task<void> stop() { return calls_.stop(); }

  Task<Result<std::string>> mutate(RegisterKey key, Mutation mutation,
                                   TimePoint deadline) override {
    return writes_.mutate(std::move(key), std::move(mutation), deadline);
  }
  Task<Result<ReadResult>> read(RegisterKey key, bool with_inline, Fence fence,
                                TimePoint deadline) override;
  Task<Result<RangePage>> range(RangeQuery query, TimePoint deadline) override;
  Task<Status> put_attachments(PartitionId partition, std::vector<Attachment> rows, Fence fence,
                               TimePoint deadline) override;
  Task<Result<std::string>> read_attachment(PartitionId partition, VersionId owner,
                                            std::string suffix, TimePoint deadline) override;
  // Nothing is fenced: a site that is cut off works under the settings it knows.
  Task<Status> fence(PartitionId, Fence, TimePoint) override { co_return Status(); }
  // Nothing here is locked up to a date.
  Task<Result<std::vector<WallTime>>> clocks(PartitionId, TimePoint) override {
    co_return fail(ErrorCode::kNotImplemented,
                   "internal error: clock queries are not supported with 'available' consistency");
  }
  Result<LocalState> local(const RegisterKey& key) override;

  // A key with all its siblings, as far as replicas (or hints) answer. Errors: kUnavailable (no
  // replica answers, and no hint here or there knows the key).
  Task<Result<MergedRow>> look_up(RegisterKey key, TimePoint deadline);
  // Rows in order of their keys. Errors: kUnavailable (no replica answers).
  struct Rows {
    std::vector<std::pair<std::string, MergedRow>> rows;
    bool truncated = false;
    std::string next;  // where to go on (inclusive) when truncated
  };
  Task<Result<Rows>> rows(RegisterKey begin, std::string end, size_t limit, TimePoint deadline);

  // While the layout changes: all that replicas of either layout know of the key is on a quorum of
  // both.
  Task<Status> spread(RegisterKey key, TimePoint deadline);

  // No node takes writes to the bucket any more. False: it holds objects. Errors: kUnavailable (not
  // every node answers).
  Task<Result<bool>> seal(BucketId bucket, TimePoint deadline);
  Task<Status> unseal(BucketId bucket, TimePoint deadline);

  struct Progress {
    uint64_t hints = 0;         // rows kept here for replicas that were away
    uint64_t owed = 0;          // rows that some replica is known to lack
    uint64_t handed_over = 0;   // since start
    uint64_t clock_ahead = 0;   // stamps from further ahead than kHlcAheadMax, since start
    uint64_t fewer_copies = 0;  // writes acknowledged below a majority, since start
  };
  Progress progress() const;
  Levels levels() const;

  Task<Result<PeerMessage>> serve(NodeId from, PeerMessage request) override;

 private:
  Runtime runtime_;
  Kv& kv_;
  const Topology& topology_;
  NodeId self_;
  MergedClock clock_;
  LocalRows local_;
  MergedCalls calls_;
  RowDelivery delivery_;
  MergedWrites writes_;
};

}  // namespace covey
