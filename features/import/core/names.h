// NameCopier: makes the closed buckets list what the old store lists. It walks over all keys, and
// looks at those that the follower has heard of. It does one thing at a time, so that an older
// answer of the old store never overwrites a newer one.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "features/import/core/claims.h"
#include "features/import/core/follower.h"
#include "features/import/core/key_pairs.h"
#include "features/import/core/key_writer.h"

namespace covey {

class NameCopier {
 public:
  // Everything outlives it.
  NameCopier(const ImportTerm& term, BucketClaims& claims, OldFollower& follower)
      : term_(term), claims_(claims), follower_(follower), writer_(term) {}

  // Begins a pass over all keys. `thorough`: as for plan_key().
  void begin_pass(bool thorough);
  // Goes on with the pass that the ledger has.
  void resume_pass();
  bool is_passing() const { return passing_; }
  // One page of the pass. After an error it can be called again. REQUIRES: is_passing().
  Task<Status> pass_page();
  Task<Status> end_pass();

  // Overwrites the places of writes whose outcome is unknown, so that these never appear.
  Task<Status> clear_doubts();
  // Looks at some of the keys that are known to have changed.
  Task<Status> take_changes();
  // The keys that have failed count as changed.
  void retry_failed();
  // Whether the old store was followed without a break since a complete pass began.
  bool is_in_step() const;
  // Whether another pass would find nothing new: it is in step, the old store tells every change,
  // and nothing has failed that only another pass would try again.
  bool is_complete() const;
  // Puts the failures into the ledger.
  void report();
  // At most so many versions have come beyond those that the last pass has counted.
  uint64_t uncounted() const { return uncounted_; }
  const rows::ImportCount& far_added() const { return writer_.far_added(); }

 private:
  struct Failure {
    std::string error;
    uint64_t pass = 0;
    bool shown = false;  // a key that has changed while it was read gets another try first
  };
  // What has to stay the same, so that a pass and the changes since are all there is.
  struct Mark {
    uint64_t epoch = 0, news = 0;
    bool operator==(const Mark&) const = default;
  };
  Mark mark() const { return {follower_.epoch(), claims_.news()}; }
  BucketPair pair_of(OpenBucket bucket) const;
  // `sure`: the pairs come from look_up_pair().
  Task<Status> make_equal(const BucketPair& bucket, std::vector<KeyPair> pairs, bool sure);
  Task<Status> confirm(const BucketPair& bucket, KeyPair& pair);
  void note(ChangedKey key, const std::optional<Error>& failed);

  const ImportTerm& term_;
  BucketClaims& claims_;
  OldFollower& follower_;
  KeyWriter writer_;

  bool passing_ = false, thorough_ = false;
  uint64_t pass_ = 0;
  Mark pass_began_, passed_;
  std::string bucket_, cursor_;  // where the pass goes on
  rows::ImportCount seen_;
  TimePoint began_;
  uint64_t uncounted_ = 0;
  uint64_t seen_before_ = 0;  // in an earlier term
  Duration listing_{0};
  std::map<ChangedKey, Failure> failed_;
  uint64_t failed_beyond_ = 0;                   // those for which the map has no room
  std::map<std::string, std::string> unlisted_;  // bucket -> why
};

}  // namespace covey
