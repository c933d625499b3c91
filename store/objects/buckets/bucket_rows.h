// BucketRows: reads and writes the rows of a bucket's keys, in Registers for a strong bucket and in
// MergedRows for an available one. Every call carries the generation of the bucket's settings. A
// replica that knows a newer generation refuses the call. BucketRows then reads the bucket again,
// checks the sender's rights again (OpenBucket::renew), and repeats the call.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/async/runtime.h"
#include "gossip/ring/topology.h"
#include "store/merged/service.h"
#include "store/objects/buckets/bucket_register.h"
#include "store/objects/buckets/directory.h"
#include "store/objects/buckets/pending_block.h"
#include "store/objects/buckets/step.h"
#include "store/register/registers.h"

namespace covey {

class BucketRows {
 public:
  // The arguments outlive this object. `available` is nullptr if there are no available buckets.
  BucketRows(Runtime runtime, Registers& registers, MergedRows* available, const Topology& topology,
             BucketDirectory& directory, BucketRegister& bucket_register)
      : runtime_(runtime),
        registers_(registers),
        available_(available),
        topology_(topology),
        directory_(directory),
        bucket_register_(bucket_register) {}

  // Prepares the bucket for a write. If a deletion of a strong bucket is under way or was
  // abandoned, this cancels the deletion.
  Task<Result<OpenBucket>> writable(OpenBucket at, TimePoint deadline);
  // Replaces the bucket's state by the newest one. Errors: as OpenBucket::renew.
  Task<Status> refresh(OpenBucket& at, TimePoint deadline);

  // Builds the body of a change from the bucket's state. It is called again for each newer state,
  // because the meaning of a change depends on the bucket's settings. `block` is named by the row.
  using BodyOf = std::function<std::string(const BucketState&)>;
  Task<Result<std::string>> mutate(OpenBucket& at, RegisterKey key, BodyOf body,
                                   std::vector<Attachment> attachments, TimePoint deadline,
                                   PendingBlock* block = nullptr);
  Task<Result<std::string>> mutate(OpenBucket& at, RegisterKey key, BodyOf body,
                                   TimePoint deadline) {
    return mutate(at, std::move(key), std::move(body), {}, deadline);
  }
  Task<Result<ReadResult>> read(OpenBucket& at, RegisterKey key, bool with_inline,
                                TimePoint deadline);
  Task<Result<RangePage>> range(OpenBucket& at, RangeQuery query, TimePoint deadline);
  Task<Status> put_attachments(OpenBucket& at, PartitionId partition, std::vector<Attachment> rows,
                               TimePoint deadline);
  // Sends each chunk of a manifest in its own call, since together they may exceed a message. No
  // row names the chunks yet. If the layout has changed by the time such a row is written, the row
  // may have other replicas, and the chunks must be put again.
  Task<Status> put_chunks(OpenBucket& at, PartitionId partition, std::vector<Attachment> chunks,
                          TimePoint deadline);
  uint32_t layout_epoch() const { return topology_.layout()->epoch; }
  std::shared_ptr<const LayoutState> layout() const { return topology_.layout(); }

  // The current wall times of a quorum of the key's replicas. REQUIRES: the bucket is strong.
  Task<Result<std::vector<WallTime>>> clocks(const OpenBucket& at, std::string key,
                                             TimePoint deadline) {
    return registers_.clocks(at->space.partition(key), step(runtime_.clock, deadline));
  }

  // The service that holds the bucket's rows, for calls that need no fence.
  Registers& of(const OpenBucket& at) {
    if (at->space.available) return *available_;
    return registers_;
  }

 private:
  Runtime runtime_;
  Registers& registers_;
  MergedRows* available_;
  const Topology& topology_;
  BucketDirectory& directory_;
  BucketRegister& bucket_register_;
};

}  // namespace covey
