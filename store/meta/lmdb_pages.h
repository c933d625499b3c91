// Which pages of LMDB's map a look-up touches, and whether they are in memory. LMDB has no read
// that fails instead of waiting, so its trees are walked here before it does.
//
// A damaged page ends a walk as if everything were in memory: LMDB's look-up then meets the damage.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "base/async/clock.h"
#include "store/meta/fold_target.h"
#include "store/meta/lmdb_file.h"
#include "store/meta/lmdb_row.h"

namespace covey {

// One state of the file. A reader keeps its pages from being overwritten.
struct LmdbMap {
  const char* base = nullptr;
  uint64_t page_bytes = 0, pages = 0;
  LmdbTree rows, longs;
};

// Reads the pages of the row into memory. Blocks; any thread.
void load_lmdb_pages(const LmdbMap& map, const ColdRow& row);

// Loop thread only.
class LmdbResidency {
 public:
  // As FoldTarget::note_cold_rows.
  void note_in(std::vector<ColdRow>* cold, TimePoint now);
  // As FoldTarget::forget_warm_rows.
  void forget() { ++period_; }
  bool is_noting() const { return cold_ != nullptr; }

  // The following three note the row and fail with kOverloaded if a page is not in memory.
  // REQUIRES: is_noting().

  // LMDB may then look the key up, and step to the rows on both sides of it. Returns where the last
  // key of its leaf stands: a cursor asks again before it steps on from there.
  Result<const char*> check_path(const LmdbMap& map, RowKind kind, std::string_view key,
                                 bool reads_on);
  // `value` is in the map, and belongs to the key.
  Status check_value(const LmdbMap& map, RowKind kind, std::string_view key, std::string_view value,
                     bool reads_on);
  std::unexpected<Error> note(RowKind kind, std::string_view key, bool reads_on);
  // Sets ColdRow::end of the row that was noted last.
  void end_last_note(std::string_view end);

  bool has(const LmdbMap& map, uint64_t offset, uint64_t bytes);

 private:
  // What mincore() has said of 64 pages in a row.
  struct Chunk {
    uint64_t in_memory = 0;
    uint64_t period = 0;
  };

  std::vector<ColdRow>* cold_ = nullptr;
  std::vector<Chunk> chunks_;
  uint64_t period_ = 1;  // what was said in an earlier one is asked again
  TimePoint period_ends_;
};

}  // namespace covey
