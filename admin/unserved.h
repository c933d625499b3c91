// Whose keys are meant where too few nodes of some partitions answer: people know buckets, not
// partitions. Pure.
#pragma once

#include <string>
#include <vector>

#include "gossip/ring/layout.h"
#include "proto/admin.api.h"
#include "store/objects/model/bucket_state.h"

namespace covey {

struct Unserved {
  struct Bucket {
    std::string name;
    uint32_t shares = 0, of = 0;  // its keys are spread over `of` equal shares
  };
  std::vector<Bucket> buckets;  // who lacks most comes first
  uint32_t partitions = 0, of_partitions = 0;
  bool known = false;        // all buckets are; else only the partitions say how much it is
  bool no_requests = false;  // names and settings of buckets are out of reach, too
  bool some_available =
      false;  // buckets that are served all the same: adr/0005-available-buckets.md
  std::vector<std::string> stale;  // buckets that lack a quorum, and allow stale reads

  bool any() const { return partitions > 0; }
  // Some requests for what is there are refused, as far as anybody knows.
  bool touches_buckets() const { return any() && (no_requests || !known || !buckets.empty()); }
  // "25 % of the keys of bucket photos, 13 % of logs, and some of 3 more buckets".
  std::string keys() const;
  // A sentence: "no bucket can be read, written or listed".
  std::string what() const;
};

// `lost`: those partitions. `buckets`: all there are; null: nobody could tell.
Unserved unserved_of(const Layout& layout, const std::vector<PartitionId>& lost,
                     const std::vector<BucketRef>* buckets);
api::Unserved to_api(const Unserved& unserved);

}  // namespace covey
