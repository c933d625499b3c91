// RefusalExpiry: erases the refusals of deleted objects once nothing can bring their blocks back.
// Compaction must have removed their records here, and no other replica may still have them
// (docs/internals/adr/0003-orphans.md).
//
// Loop thread only.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "store/block/block_service.h"
#include "store/block/expiring_refusal.h"

namespace covey {

class RefusalExpiry {
 public:
  // Everything outlives it.
  RefusalExpiry(Runtime runtime, Kv& kv, const Topology& topology, BlockService& blocks)
      : runtime_(runtime), kv_(kv), topology_(topology), blocks_(blocks) {}

  Job job(Duration pause);

 private:
  using Rows = std::vector<ExpiringRefusal>;
  struct Page {
    Rows rows;         // whose segments are gone
    std::string next;  // empty: the table ends here
  };
  bool is_removed(uint64_t segment) const;
  Task<Status> pass(Scope& scope);
  Result<Page> read_page(const std::string& begin) const;
  Task<Status> expire(Rows rows);
  Task<Result<Rows>> absent_at(NodeId node, Rows rows);

  Runtime runtime_;
  Kv& kv_;
  const Topology& topology_;
  BlockService& blocks_;
  uint64_t expired_ = 0;  // since the start
};

}  // namespace covey
