// FoldTarget: where the in-memory table is folded into. Lmdb is the real one; MemoryTarget serves
// simulations.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/clock.h"
#include "base/async/task.h"
#include "base/core/result.h"
#include "store/meta/mem_table.h"

namespace covey {

// Everything up to `sequence` is folded in; what follows stands in journal files of this or a later
// generation.
struct FoldPosition {
  uint64_t sequence = 0;
  uint64_t generation = 0;
};

// What a look-up did not find in memory. Only the target that has noted it understands it.
struct ColdRow {
  std::string key;
  char database = 0;
  bool reads_on = false;  // a cursor came to it, and will need the rows that follow
  std::string end = {};   // ... up to this key; empty: not known
};
inline std::unexpected<Error> row_is_cold() {
  return fail(ErrorCode::kOverloaded, "the row is not cached in memory");
}

// Rows in order, each verified. Lives on the loop thread, never across a co_await.
class FoldCursor {
 public:
  virtual ~FoldCursor() = default;
  virtual void seek(std::string_view key) = 0;  // to the first row >= key
  virtual void next() = 0;                      // REQUIRES: valid()
  virtual bool valid() const = 0;               // false at the end or after an error
  virtual std::string_view key() const = 0;
  virtual std::string_view value() const = 0;
  virtual Status status() const = 0;
  // Limits the read-ahead. `end` outlives the cursor's moves.
  virtual void expect_end(std::string_view /*end*/) {}
};

// A check of everything in the target, a piece at a time. It is made and destroyed on the
// loop, used within aside() only.
class FoldCheck {
 public:
  virtual ~FoldCheck() = default;
  // Reads about so many bytes more. True: all was read, nothing is wrong. Errors: kCorrupt, kIo.
  virtual Result<bool> step(uint64_t bytes) = 0;
};

// Called with each row; what it borrows lives until it returns.
using RowSink = std::function<void(std::string_view key, std::string_view value)>;

class FoldTarget {
 public:
  virtual ~FoldTarget() = default;

  // What the last fold stored; nullopt in a new target.
  virtual Result<std::optional<FoldPosition>> position() = 0;
  // nullopt: absent, as far as can be checked (adr/0001-absence.md). Errors: kCorrupt, kIo.
  virtual Result<std::optional<std::string>> get(std::string_view key) = 0;
  virtual std::unique_ptr<FoldCursor> cursor() = 0;
  // Until it is called with null, get() and cursors do not wait for the disk. They add the row to
  // `cold` instead, and fail with row_is_cold().
  virtual void note_cold_rows(std::vector<ColdRow>* cold, TimePoint now) = 0;
  // The next note_cold_rows() trusts no earlier finding that a row is in memory.
  virtual void forget_warm_rows() {}
  // Reads the row into memory. Several calls may be under way.
  virtual Task<void> load(ColdRow row) = 0;
  // Durable once complete. Rows may arrive in several transactions; the position is in the last
  // one, so after a crash in between the journal is replayed over them. Errors: kNoSpace (a part
  // may be there, the position is not: try again later), kIo (stop).
  virtual Task<Status> fold(std::shared_ptr<const MemTable> rows, FoldPosition position) = 0;
  // False when the disk has little room: only what frees space should be written then.
  virtual bool roomy() const { return true; }
  // There is still some for rows that others have acknowledged.
  virtual bool room_for_repair() const { return true; }
  // Looks again whether there is room.
  virtual Task<void> make_room() { co_return; }
  // A long cursor: a check whose steps also pass every row to `each`, in any order. The rows are
  // those of this moment, whatever is folded meanwhile. Errors: as check(). REQUIRES: no fold is
  // under way, and there is no other long cursor.
  virtual Result<std::unique_ptr<FoldCheck>> scan(RowSink each) = 0;
  // Counts as a long cursor. Null: this target cannot be damaged. Errors: kCorrupt, kIo,
  // kOverloaded (try again).
  virtual Result<std::unique_ptr<FoldCheck>> check() { return std::unique_ptr<FoldCheck>(); }
  // A look-up or a cursor (not a long one) met damage. On the loop thread, in the midst of it.
  std::function<void(const Error&)> on_damage = [](const Error&) {};
  // Runs `work` where it may block, beside the folds.
  virtual Task<void> aside(std::function<void()> work) = 0;
  // The long cursor must be destroyed soon: a fold waits for it.
  virtual bool wants_cursors_back() const { return false; }
  // The long cursor should go on without a rest: the target grows because of it.
  virtual bool wants_haste(uint64_t /*bytes_read*/) const { return false; }
};

}  // namespace covey
