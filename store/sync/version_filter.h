// VersionFilter: a set of versions in at most 8 MiB. Beyond a few thousand it is a Bloom filter:
// with six million versions, it wrongly contains about 1 % of all others. Which ones depends on the
// salt.
#pragma once

#include <cstdint>
#include <unordered_set>
#include <vector>

#include "base/core/ids.h"

namespace covey {

class VersionFilter {
 public:
  explicit VersionFilter(uint64_t salt) : salt_(salt) {}

  void add(const VersionId& version);
  // False only if the version was never added.
  bool may_contain(const VersionId& version) const;

 private:
  uint64_t hash(const VersionId& version) const;
  void set_bits(uint64_t hashed);

  uint64_t salt_;
  std::unordered_set<uint64_t> hashes_;  // until `bits_` replaces it
  std::vector<bool> bits_;
};

}  // namespace covey
