// JournalRecovery: finding what a crash left. A record is acknowledged only once it is synced, and
// the next one starts only then; so only the very last record may be torn. Anything else is damage.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "store/meta/fold_target.h"
#include "store/meta/journal_files.h"

namespace covey {

class JournalRecovery {
 public:
  explicit JournalRecovery(JournalFiles& files) : files_(files) {}

  // Finds the files that hold what follows `position`. Errors: kCorrupt (one is missing), kIo.
  Task<Status> load(std::optional<FoldPosition> position);
  // Hands each batch after the position, in order, to `apply`, and makes it durable. REQUIRES: for
  // each of JournalFiles::closed, in order. Errors: kCorrupt (acknowledged records are damaged),
  // kNoSpace, kIo.
  Task<Status> replay(size_t i, std::function<void(uint64_t, WriteBatch)> apply);

  uint64_t last_sequence() const { return last_sequence_; }  // of the last batch found
  // What was damaged or missing (JournalOptions::until_damage); empty: nothing.
  const std::string& damage() const { return damage_; }

 private:
  Status check_chain(std::optional<FoldPosition> position, uint64_t first_needed) const;
  Task<Status> replay_file(size_t i, std::function<void(uint64_t, WriteBatch)>& apply);
  Status settle_end(std::string_view bytes, size_t at, size_t i) const;

  JournalFiles& files_;
  uint64_t last_sequence_ = 0;
  std::string damage_;
};

}  // namespace covey
