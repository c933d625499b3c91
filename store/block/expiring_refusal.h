// The rows of TableId::kExpiringRefusals. Each names a refusal that is only needed while records of
// its version exist (docs/internals/adr/0003-orphans.md).
#pragma once

#include <set>
#include <string>

#include "base/core/ids.h"
#include "store/meta/kv.h"

namespace covey {

struct ExpiringRefusal {
  PartitionId home = 0;
  VersionId version;
  std::set<uint64_t> segments;  // that contain its records

  // Keys start with the first segment, or 0, so that a scan can skip the segments that still exist.
  static std::string prefix(uint64_t segment);
  std::string key() const;
  void put(WriteBatch& batch) const;
  // Errors: kCorrupt.
  static Result<ExpiringRefusal> decode(std::string_view key, std::string_view value);
};

}  // namespace covey
