// RangeReader: lists the rows of a range. One replica's rows, and the digest of others over the
// same walk; where these differ, the keys that differ are read one by one.
#pragma once

#include <vector>

#include "store/register/reader.h"

namespace covey {

class RangeReader {
 public:
  RangeReader(ReplicaCalls& calls, KeyReader& reader) : calls_(calls), reader_(reader) {}

  // As Registers::range.
  Task<Result<RangePage>> range(RangeQuery query, TimePoint deadline);
  // As KeyReader::read_left.
  Task<Result<RangePage>> range_left(RangeQuery query, TimePoint deadline);

  // The kRange for a page.
  static RangeRequest request_of(const RangeQuery& query);
  // The page of a walk whose committed rows may be shown. The others are read one by one.
  Task<Result<RangePage>> settle_doubts(RangeQuery query, Reply walk, TimePoint deadline);

 private:
  using ReadKey = Task<Result<ReadResult>> (KeyReader::*)(RegisterKey, bool, Fence, TimePoint);
  Task<Attempt<RangePage>> range_once(RangeQuery query, ReplicasRef at, TimePoint deadline);
  Task<Attempt<Reply>> walk_of(NodeId node, RangeRequest query, TimePoint deadline);
  void ask(Replies& replies, const NodeId& node, const RangeRequest& query, TimePoint deadline);
  // Has the others walk, until a quorum has answered with order[0]: as many at once as that takes,
  // and all when one of them is late.
  Task<Attempt<Replies>> walk_elsewhere(ReplicasRef at, std::vector<NodeId> order,
                                        RangeRequest query, TimePoint deadline);
  // What the replicas met whose digests differ, in one list: a key's rank where all of them agree
  // on it, else the zero rank.
  Task<Attempt<Reply>> merged_walk(std::vector<NodeId> nodes, RangeRequest query,
                                   TimePoint deadline);
  // `read`: how a key is read that is not the same in both.
  Task<Result<RangePage>> settle_range(RangeQuery query, Reply mine, Reply theirs, ReadKey read,
                                       TimePoint deadline);
  // In their order.
  Task<Result<std::vector<ReadResult>>> read_all(RangeQuery query, std::vector<std::string> keys,
                                                 ReadKey read, TimePoint deadline);

  ReplicaCalls& calls_;
  KeyReader& reader_;
};

}  // namespace covey
