// BucketUsage: what buckets hold, asked of all nodes at once.
//
// Each replica counts its partitions (store/register/usage.h). A bucket's rows stand in a few of
// them; the sum takes each partition's count from one replica, the first in its order that is up to
// date. While writes are under way it has some of those that nobody has acknowledged yet, and may
// lack the last ones.
//
// Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "gossip/ring/topology.h"
#include "proto/peers.h"
#include "store/quorum/gather.h"
#include "store/register/service.h"

namespace covey {

class BucketUsage final : public PeerHandler {
 public:
  // Everything outlives it. `scope` ends questions that are under way and is joined by its owner.
  BucketUsage(Runtime runtime, Scope& scope, RegisterService& registers, const Topology& topology,
              Peers& peers);

  // Whether this node may lack rows of the partition. Set before other nodes ask; empty: no.
  std::function<bool(PartitionId)> behind;

  // Counts partitions that are not counted yet.
  Job job();

  struct Sizes {
    std::map<BucketId, Usage> buckets;  // those that hold anything
    // silent: partitions without an answer. behind: partitions with answers only from replicas that
    // may lack recent rows. Both are sorted.
    std::vector<PartitionId> silent, behind;
  };
  // What buckets hold in these partitions, or in all if none is named; for one bucket or for all.
  // Once the other nodes have answered for all partitions, a late node is not waited for long.
  Task<Sizes> ask(std::vector<PartitionId> partitions, std::optional<BucketId> bucket,
                  TimePoint deadline);

  Task<Result<PeerMessage>> serve(NodeId from, PeerMessage request) override;

 private:
  struct Count {
    bool current = false;  // the replica is up to date
    std::map<BucketId, Usage> buckets;
  };
  using Counts = std::map<PartitionId, Count>;
  struct Question {
    std::vector<PartitionId> partitions;
    std::optional<BucketId> bucket;
    bool with_saved_bytes = false;  // from kCompressionLevel on
  };
  static std::string encode(const Question& question);
  static Result<Question> decode_question(std::string_view bytes);
  static Status decode_counts(const Question& question, std::string_view bytes, Counts& counts,
                              PartitionId& next);

  Task<Status> count(Scope& scope);
  // Of the partition: by the first of its replicas that is up to date, else by any. nullptr: none.
  static const Count* best(const Layout& layout, PartitionId partition,
                           const Gather<Counts>& gather);
  Task<Counts> ask_one(NodeId node, Question question, TimePoint deadline);

  Runtime runtime_;
  Scope& scope_;
  RegisterService& registers_;
  const Topology& topology_;
  Peers& peers_;
  // When nothing was left to be counted.
  uint32_t counted_epoch_ = 0;
  uint64_t counted_forgotten_ = 0;
};

}  // namespace covey
