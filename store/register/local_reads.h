// LocalReads: a client's read. It asks a lease holder at this site, then a quorum, and where its
// mode allows that, the replicas that a site which is cut off still reaches.
#pragma once

#include "store/register/leases.h"
#include "store/register/near_replica.h"
#include "store/register/ranges.h"

namespace covey {

// Reads and pages of listings since this process started.
struct LocalReadCounts {
  uint64_t leased = 0;
  uint64_t missed = 0;  // leases were on, and a quorum was asked
};

class LocalReads {
 public:
  // Everything outlives it.
  LocalReads(ReplicaCalls& calls, NearReplica& near, ReadLeases& leases, KeyReader& reader,
             RangeReader& ranges)
      : calls_(calls), near_(near), leases_(leases), reader_(reader), ranges_(ranges) {}

  // false: a read in this mode asks a quorum, and nothing else.
  bool applies(ReadMode mode) const {
    return mode == ReadMode::kStale || (mode == ReadMode::kLocal && leases_.enabled());
  }
  // As Registers::read_as and range.
  Task<Result<ReadResult>> read(ReadMode mode, RegisterKey key, bool with_inline, Fence fence,
                                TimePoint deadline);
  Task<Result<RangePage>> range(RangeQuery query, TimePoint deadline);

  // Without a quorum (KeyReader::read_left); read_only.h is the door to it.
  Task<Result<ReadResult>> read_left(RegisterKey key, bool with_inline, Fence fence,
                                     TimePoint deadline) {
    return reader_.read_left(std::move(key), with_inline, fence, deadline);
  }
  Task<Result<RangePage>> range_left(RangeQuery query, TimePoint deadline) {
    return ranges_.range_left(std::move(query), deadline);
  }

  // While joint: completes when no read lease on the partition can be valid. Errors: kUnavailable.
  Task<Status> outlast_leases(PartitionId partition, TimePoint deadline);
  ReadLeases& leases() { return leases_; }
  const LocalReadCounts& counts() const { return counts_; }

 private:
  // The replica that answers for this site. nullopt: leases are off, or there is none.
  std::optional<NodeId> lease_holder(PartitionId partition) const;
  // `ask(cut_off, deadline)` reads from a quorum, or from the replicas that are left.
  template <class T, class Ask>
  Task<Result<T>> stale_if_cut_off(PartitionId partition, Ask ask, TimePoint deadline);
  bool has_reachable_quorum(const Replicas& at) const;
  // Pings the replicas. If no quorum answers, the silent ones count as unreachable.
  Task<bool> hears_quorum(ReplicasRef at, TimePoint deadline);

  ReplicaCalls& calls_;
  NearReplica& near_;
  ReadLeases& leases_;
  KeyReader& reader_;
  RangeReader& ranges_;
  LocalReadCounts counts_;
};

}  // namespace covey
