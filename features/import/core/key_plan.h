// What has to be written so that a key here has the versions that it has in the old store. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "store/objects/imported/old_store.h"
#include "store/objects/model/requests.h"

namespace covey {

// One key on both sides. Each list has the current version first.
struct KeyPair {
  OldKey there;
  std::vector<ListedVersion> here;
};

struct KeyStep {
  enum class Kind : uint8_t {
    kDiscard,
    kAdd,
    kUpdate,  // the version stands, and its tags or locks may be others
  };
  Kind kind = Kind::kDiscard;
  uint64_t order = 0;
  // Not of kDiscard.
  size_t there = 0;           // its index in OldKey::versions
  int64_t noncurrent_ms = 0;  // the date of the next version
  std::string imported;       // kUpdate: HeadRow::imported as it stands
};

// The steps, to be done one after the other; none if the key is equal. Discards come first, and
// then the oldest version. `thorough`: versions whose listing tells nothing of tags and locks are
// updated, too.
std::vector<KeyStep> plan_key(const KeyPair& pair, bool has_versions, bool thorough);

}  // namespace covey
