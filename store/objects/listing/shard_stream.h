// Listings: a bucket's keys lie in several index shards, each in order. A listing merges one stream
// per shard; all streams that have run dry are refilled at the same time (refill).
#pragma once

#include <cmath>
#include <string>
#include <string_view>
#include <vector>

#include "store/objects/tables/keys.h"
#include "store/register/registers.h"

namespace covey {

struct ShardStream {
  RangeQuery query;  // the next page
  std::vector<RangeItem> items;
  size_t at = 0;
  bool more = true;

  bool empty() const { return at == items.size(); }
  bool dry() const { return empty() && more; }
  // The object key of the next item. REQUIRES: !empty().
  std::string_view key() const { return std::string_view(items[at].key).substr(kShardPrefixBytes); }
};

// How many items the first request to each shard asks for. A page is spread evenly over the shards;
// asking for three standard deviations more than the share avoids most second requests.
inline size_t first_share(size_t limit, size_t shards) {
  const size_t share = limit / shards;
  return std::min(limit + 1, share + static_cast<size_t>(3 * std::sqrt(share)) + 4);
}

// The first key that a page of objects, versions or uploads may show. If the marker is a common
// prefix, all keys under that prefix are skipped. `within`: the page may begin with the marker's
// own key, which has more versions or uploads.
std::string first_key(std::string_view prefix, std::string_view delimiter,
                      const std::string& marker, bool within);

// One stream for each shard, over the heads of its keys from `first` on.
std::vector<ShardStream> head_streams(const BucketState& bucket, const std::string& prefix,
                                      const std::string& delimiter, const std::string& first,
                                      size_t limit);

class BucketRows;
// Asks every stream that has run dry for its next page, all at once, until none is dry.
Task<Status> refill(BucketRows& rows, OpenBucket& at, std::vector<ShardStream>& streams,
                    TimePoint deadline);

}  // namespace covey
