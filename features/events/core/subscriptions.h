// Subscriptions: makes the stream rows of a bucket follow its settings. The settings are the truth;
// each partition of the bucket has a copy of what its holder needs of them.
#pragma once

#include <set>

#include "features/events/core/teller.h"
#include "store/objects/buckets/buckets.h"

namespace covey {

std::set<PartitionId> partitions_of(const BucketState& bucket);

class Subscriptions {
 public:
  // Everything outlives it.
  Subscriptions(Runtime runtime, RegisterService& registers, const Topology& topology,
                Buckets& buckets, Teller& teller)
      : runtime_(runtime),
        registers_(registers),
        topology_(topology),
        buckets_(buckets),
        teller_(teller) {}

  // As Events::follow.
  Task<Status> follow(BucketRef bucket, TimePoint deadline);
  // The bucket's newest state, under which its changes are recorded for kWatchKept at least.
  // Errors: kNoSuchBucket, also if the name belongs to another bucket now.
  Task<Result<BucketRef>> keep_watched(BucketRef bucket, TimePoint deadline);

  // Finishes what a gateway began before it died, and notices new owners and deleted buckets.
  Job job();

 private:
  rows::EventStreamRow wanted_row(const BucketState& bucket) const;
  Task<Status> follow_in(StreamName stream, rows::EventStreamRow wanted, TimePoint deadline);
  Task<Status> pass(Scope& scope);
  Task<Result<BucketRef>> find_same(BucketRef bucket, Freshness freshness, TimePoint deadline);

  Runtime runtime_;
  RegisterService& registers_;
  const Topology& topology_;
  Buckets& buckets_;
  Teller& teller_;
};

}  // namespace covey
