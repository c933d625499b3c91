// OldFollower: collects the keys that the old store says have changed. Whenever some may have been
// missed, a new epoch begins. Then only a listing that begins in that epoch finds them.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "features/import/core/term.h"

namespace covey {

using ChangedKey = std::pair<std::string, std::string>;  // bucket, key

class OldFollower {
 public:
  explicit OldFollower(const ImportTerm& term) : term_(term) {}

  // Until the term is over, or the buckets open.
  Task<void> run();
  // Completes when the first try to follow has an outcome.
  Task<void> first_try() { return tried_.wait(); }

  // 0: changes are not heard at the moment.
  uint64_t epoch() const { return connected_ ? epoch_ : 0; }
  // False: the old store may leave changes out within an epoch, too.
  bool is_reliable() const { return reliable_; }
  // Whether the old store has ever told of changes in this term.
  bool has_heard() const { return has_heard_; }
  // Whether the old store was heard to change nothing for so long, and all of it after `since`.
  bool was_quiet(Duration time, TimePoint since) const {
    return heard_ >= std::max(since, changed_) + time;
  }
  // The key is to be looked at. If too many wait, a new epoch takes their place.
  void add(ChangedKey key);

  std::set<ChangedKey> changed;

 private:
  bool is_needed() const;
  Task<Status> listen(OldChanges& changes);

  const ImportTerm& term_;
  Event tried_;
  bool connected_ = false, has_heard_ = false, reliable_ = false;
  uint64_t epoch_ = 0;
  TimePoint heard_, changed_;
};

}  // namespace covey
