// SmallStart: makes the reserves for a full disk that a store has left out
// (KvOptions::begins_small), as soon as it begins to fill. Loop thread only.
#pragma once

#include "store/meta/journal_upkeep.h"
#include "store/meta/mem_table.h"
#include "store/meta/open_kv.h"

namespace covey {

class SmallStart {
 public:
  // The references outlive it.
  SmallStart(const KvOptions& options, Scope& scope, FoldTarget& target, JournalFiles& files,
             JournalUpkeep& upkeep)
      : left_bytes_(options.begins_small ? options.fold_bytes / kShareOfFold : 0),
        scope_(scope),
        target_(target),
        files_(files),
        upkeep_(upkeep) {
    if (left_bytes_ > 0) files_.want_spares(1);  // for the next start
  }

  void count(const WriteBatch& batch) {
    if (left_bytes_ == 0) return;
    const size_t bytes = batch.bytes() + batch.ops().size() * MemTable::kRowOverheadBytes;
    left_bytes_ -= std::min(left_bytes_, bytes);
    if (left_bytes_ > 0) return;
    files_.want_spares(JournalOptions().spares_wanted);
    upkeep_.start_refill();
    scope_.spawn(target_.make_room());
  }

 private:
  // Long before the first fold, and before the blocks of these rows can fill a disk.
  static constexpr size_t kShareOfFold = 64;

  size_t left_bytes_;  // 0: the store has all its reserves
  Scope& scope_;
  FoldTarget& target_;
  JournalFiles& files_;
  JournalUpkeep& upkeep_;
};

}  // namespace covey
