// OwnRows: what this replica has of a partition, in the form in which replicas compare it.
//
// Loop thread only.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "gossip/ring/topology.h"
#include "store/register/service.h"
#include "store/sync/partition_walk.h"
#include "store/sync/sync_messages.h"

namespace covey {

inline constexpr size_t kSyncWalkRows = 64;  // walked without letting others run

// Tests shrink these, so that a few rows behave like millions.
struct SyncSizes {
  size_t page_rows = 2048;       // in one step
  size_t unsettled_rows = 1024;  // in doubt, before a comparison stops to settle them
  size_t log_page_bytes = kLogPageBytes;
};

class OwnRows {
 public:
  // Everything outlives it.
  OwnRows(Kv& kv, RegisterService& registers, const Topology& topology)
      : kv_(kv), registers_(registers), topology_(topology) {}

  SyncSizes sizes;

  struct Page {
    std::vector<RangeDigest> ranges;
    std::vector<bool> committed;          // all rows of the range
    std::vector<std::string> incomplete;  // rows whose attachments are not all here
    bool whole = false;                   // it reaches the end of the partition
  };
  // The digests of the next rows behind `behind`. `attachments`: looks for incomplete rows, too.
  Result<Page> page(PartitionId partition, const std::string& behind, bool attachments) const;

  struct Marks {
    std::vector<RowMark> rows;
    bool cut = false;
    std::vector<std::string> incomplete;  // as in Page
  };
  // The rows in (behind, to]; an empty `to` is the end.
  Result<Marks> marks(PartitionId partition, const std::string& behind, const std::string& to,
                      size_t limit) const;
  // The answer to SyncVerb::kList.
  Result<SyncReply> list(const SyncRequest& request) const;
  // The rows at these places. `attachments`: as in page().
  Result<Marks> marks_at(PartitionId partition, const std::set<std::string>& places,
                         bool attachments) const;
  // The answer to SyncVerb::kReadLog.
  Result<SyncReply> changes(const SyncRequest& request) const;
  // Kv::read, for those above and walk().
  template <class LookUps>
  auto read(LookUps look_ups) const {
    return kv_.read(std::move(look_ups));
  }

  // The attachments that a row needs, without the bodies of objects above `body_bytes_max`.
  std::vector<AttachmentName> needed(const RegisterKey& key, const Entry& entry,
                                     uint64_t body_bytes_max) const;
  // The largest object whose body the node must get together with its row. On a data node, block
  // repair sees to the others.
  uint64_t body_limit(PartitionId partition, const NodeId& node) const;

  PartitionWalk walk(PartitionId partition, std::string_view behind) const {
    return PartitionWalk(kv_, registers_.tables(), partition, behind);
  }

 private:
  Result<bool> lacks_attachments(PartitionId partition, std::string_view place,
                                 std::string_view value, uint64_t body_bytes_max) const;

  Kv& kv_;
  RegisterService& registers_;
  const Topology& topology_;
};

}  // namespace covey
