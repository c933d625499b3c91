// Expirer: does what the lifecycle rules of buckets say (lifecycle.h). Each node looks after the
// partitions whose first live replica it is, and walks its own rows. What it finds due it has the
// store do as for a client, over just the version it saw: whoever writes at the same time wins, and
// a replica that lags removes nothing.
//
// What is due is judged by the clocks of a quorum: one that is ten years ahead removes nothing.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "store/meta/kv.h"
#include "store/objects/lifecycle/due_walk.h"
#include "store/objects/lifecycle/lifecycle_deed.h"
#include "store/objects/store.h"

namespace covey {

class Expirer {
 public:
  // `day`: how long a day of a rule is; another than kWholeDay is for tests. Everything outlives
  // it.
  Expirer(Runtime runtime, Kv& kv, Registers& registers, Store& store, const Topology& topology,
          Duration day = kWholeDay);

  // Whether this node may lack rows of the partition: then that waits. Empty: no.
  std::function<bool(PartitionId)> behind;
  // Whether a link has still to send this version: then it does not expire today. Empty: no.
  std::function<bool(const BucketState&, std::string_view key, uint64_t order)> unsent;
  // Is told of everything that was done. Empty: nobody is.
  std::function<void(const LifecycleDeed&)> on_done;

  // A bucket's rules are gone through when a day has begun or they have changed, and again until
  // nothing is due.
  Job job();
  Task<Status> pass(Scope& scope);

  struct Progress {  // since the start
    uint64_t seen = 0;
    uint64_t removed = 0, moved = 0, aborted = 0;
    uint64_t refused = 0;  // locked, say
  };
  const Progress& progress() const { return progress_; }

 private:
  // An index shard of a bucket, and the time that has passed there for certain.
  struct Shard {
    OpenBucket bucket;
    uint32_t number = 0;
    PartitionId partition = 0;
    WallTime now;
  };
  // When a shard was gone through last, and nothing was due.
  struct Done {
    size_t rules = 0;  // a digest
    int64_t day = 0;
    bool operator==(const Done&) const = default;
  };

  Duration pause() const;
  Done done_at(const BucketState& bucket, WallTime now) const;
  bool mine(PartitionId partition) const;
  // Goes through the shard if there is reason to; `last`: how that ended before.
  Task<Status> look_after(Scope& scope, Shard at, Done last);
  // How many things were due, without those that were refused.
  Task<Result<uint64_t>> work(Scope& scope, Shard at);
  Task<Status> act(OpenBucket bucket, DueVersion due);
  Task<Result<uint64_t>> abort_uploads(Scope& scope, Shard at);
  // Of some rows of [next, end). Moves `next` on; empty: no row is left.
  Result<std::vector<UploadInfo>> due_uploads(const Shard& at, std::string& next,
                                              const std::string& end) const;
  template <class T>
  Status counted(const Result<T>& done, uint64_t& count);
  std::string doing() const;

  Runtime runtime_;
  Kv& kv_;
  Registers& registers_;
  Store& store_;
  const Topology& topology_;
  const Duration day_;
  std::map<std::pair<BucketId, uint32_t>, Done> done_;
  std::string bucket_;  // that is gone through now
  size_t buckets_ = 0;  // that have rules
  Progress progress_;
};

}  // namespace covey
