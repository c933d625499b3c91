// KeyHistory: what the versions of one key say of a moment in the past.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "store/objects/objects.h"

namespace covey {

struct KeyHistory {
  ListedVersion latest;
  // The newest version from before the moment; if there is none, the oldest one that is left.
  ListedVersion past;

  const std::string& key() const { return latest.object.key; }
};

enum class PastState : uint8_t {
  kObject,  // KeyHistory::past
  kAbsent,
  kLost,  // the version of that moment was removed or overwritten, or may have been
};
PastState state_at(const KeyHistory& history, WallTime moment);

struct HistoryQuery {
  OpenBucket bucket;
  std::string prefix, after;
  WallTime moment;
  size_t versions = 1000;  // to list at once
};
struct HistoryPage {
  std::vector<KeyHistory> keys;
  bool more = false;  // then `keys` is not empty
};
// Errors: those of ObjectStore.
Task<Result<HistoryPage>> read_histories(ObjectStore& store, Clock& clock, HistoryQuery query);

}  // namespace covey
