// Lays a page of the old store's listing beside the same keys here. Not every store lists in the
// order of the keys, and a page may be old. So a pair that differs is only a suspect, until
// look_up_pair() has confirmed it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "features/import/core/key_plan.h"
#include "store/objects/store.h"

namespace covey {

// One bucket on both sides. Everything outlives the calls.
struct BucketPair {
  Clock& clock;
  Store& store;
  OldStore& old;
  OpenBucket here;
  bool versions_there = false;
  size_t page_entries = kOldPageEntries;
};

struct PairedPage {
  std::vector<KeyPair> pairs;  // a key that one side has not listed has no versions there
  std::string next;            // empty: this was the last page
};
// `cursor`: PairedPage::next, or empty. Errors: those of both stores.
Task<Result<PairedPage>> pair_page(const BucketPair& bucket, std::string cursor);
Task<Result<KeyPair>> look_up_pair(const BucketPair& bucket, std::string key);

}  // namespace covey
