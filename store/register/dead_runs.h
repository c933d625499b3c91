// DeadRuns: stretches of rows that a walk has found dead, so that later walks jump over them. A row
// is dead if it is a committed tombstone, or committed and hidden (a delete marker, an ended
// upload). The runs are kept in memory only.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/core/limits.h"
#include "store/meta/kv.h"

namespace covey {

inline constexpr size_t kDeadRunsBytesMax = 4 * kMiB;  // then all runs are forgotten

struct DeadRun {
  std::string first, last;  // store keys; no other rows than the run's lie between them
  size_t rows = 0, hidden = 0;
  // Hidden rows enter a walk's digest, which is a chain. A walk can jump over them only if it
  // arrives with the same digest.
  uint64_t digest_before = 0, digest_after = 0;
  KvVersion after = 0;
};

class DeadRuns {
 public:
  // Replaces the runs that overlap it.
  void remember(DeadRun run);
  // The first run that begins at `store_key` or later; nullptr: none. Borrowed until a change.
  const DeadRun* from(std::string_view store_key) const;
  // Must be called for every row that is written, before the next walk.
  void written(std::string_view store_key) {
    if (!by_last_.empty()) forget(store_key, store_key);
  }
  void clear() { by_last_.clear(), bytes_ = 0; }
  size_t bytes() const { return bytes_; }

 private:
  void forget(std::string_view first, std::string_view last);

  std::map<std::string, DeadRun, std::less<>> by_last_;
  size_t bytes_ = 0;
};

}  // namespace covey
