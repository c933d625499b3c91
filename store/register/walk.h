// One replica's walk over a range of register rows. It folds keys by a delimiter, and makes a
// digest of keys and ranks, by which two replicas compare what they have.
#pragma once

#include "store/meta/kv.h"
#include "store/register/dead_runs.h"
#include "store/register/messages.h"

namespace covey {

inline constexpr size_t kWalkRowBytesMax = 2 * kMiB;  // then the page is cut

// Only tests change these.
struct WalkLimits {
  size_t page_rows = 8192;  // then the page is cut
  size_t run_rows = 256;    // of a DeadRun; a step ends after so many dead rows
};

struct Walk {
  std::vector<Visit> visits;  // empty unless asked for; without dead rows
  uint64_t digest = 0;
  bool cut = false;  // ended at a limit; what follows `last` was not looked at
  std::string last;  // the last key visited
  KvVersion after = 0;
};

// Visits [key.key, end) until it has met `limit` live items or has passed `stop`. After the first
// live key of a common prefix it skips the rest of that prefix. Rows may be written between its
// steps: a listing is linearizable for each key, and is no snapshot.
class RangeWalk {
 public:
  // Everything outlives it.
  RangeWalk(Kv& kv, DeadRuns& runs, const WalkLimits& limits, const RangeRequest& query);

  // False: the walk has ended. Errors: kCorrupt, kIo.
  Result<bool> step();
  Walk& result() { return walk_; }
  // Rows that were read from the store.
  size_t rows_read() const { return visited_ - jumped_; }

 private:
  bool goes_on(const KvIterator& it);
  bool is_dead(const EntryView& row) const;
  void add_to_digest(std::string_view key, const EntryView& row);
  void visit(KvIterator& it, const EntryView& row);
  // Passes one run, or at most as many dead rows. Returns the work that it was, in rows.
  Result<size_t> pass_dead(KvIterator& it);
  bool can_jump(const DeadRun& run) const;
  void jump(KvIterator& it, const DeadRun& run);

  Kv& kv_;
  DeadRuns& runs_;
  const WalkLimits& limits_;
  const RangeRequest& query_;
  const std::string base_, end_;  // of store keys
  std::string next_;              // where the next step begins
  Walk walk_;
  size_t folded_ = 0;  // bytes of the last key that are a common prefix; 0: none
  size_t visited_ = 0, jumped_ = 0, digested_ = 0, row_bytes_ = 0;
  size_t live_ = 0;  // items: live rows outside prefixes, and prefixes
};

// The length of the common prefix that `key` folds into, 0 if into none.
size_t folded_prefix(std::string_view key, std::string_view delimiter, size_t from);

}  // namespace covey
