// LmdbCompaction: gives unused room back. LMDB never shortens its file, so the rows are copied to a
// new one, which then takes its place. Look-ups go on, and folds also change what is copied.
//
// Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "store/meta/lmdb_target.h"

namespace covey {

class LmdbCompaction {
 public:
  // `lmdb` outlives it.
  explicit LmdbCompaction(Lmdb& lmdb) : lmdb_(lmdb) {}

  // False while pages are checked as they are read, or another compaction runs.
  static bool is_possible(const Lmdb& lmdb) { return !lmdb.unchecked() && !lmdb.compaction_; }
  // Blocks.
  static void remove_copy_of(const std::string& file);

  // Once. `after_step` hears the bytes copied so far. It may rest, or end the work with an error.
  // Errors: also kOverloaded (try again), kNoSpace, kCorrupt, kIo.
  using AfterStep = std::function<Task<Status>(uint64_t bytes)>;
  Task<Status> run(AfterStep after_step);
  // Lmdb calls it after each fold, before it gives its turn up.
  Task<void> follow(std::shared_ptr<const MemTable> rows, FoldPosition position, Status folded);
  // It has failed so that nobody knows which file a start would find.
  bool is_in_doubt() const { return !lmdb_.file_in_doubt_; }
  bool is_replacing() const { return is_replacing_; }

 private:
  Task<Status> copy_all(AfterStep after_step);
  enum class Step : uint8_t { kMore, kBehindCursor, kDone };
  Result<std::unique_ptr<Lmdb>> open_copy(uint64_t map_bytes) const;
  Task<Result<Step>> copy_some();
  Status compare_counts();
  Task<Status> take_place();

  Lmdb& lmdb_;
  std::unique_ptr<Lmdb> copy_;  // at the end it has the old file
  bool follows_ = false;        // the copy gets the folds
  bool is_replacing_ = false;
  Status followed_;
  std::string next_key_;  // the copy has the rows before it
  uint64_t bytes_ = 0;
};

}  // namespace covey
