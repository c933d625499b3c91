// Lmdb: the FoldTarget on disk. LMDB runs fully synced; reads are on the loop thread, writes on one
// thread of their own. Databases, key encoding and row format:
// docs/internals/formats/metadata.md.
#pragma once

#include <lmdb.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/event.h"
#include "base/async/loop.h"
#include "base/core/limits.h"
#include "store/meta/fold_target.h"
#include "store/meta/lmdb_readers.h"
#include "store/meta/lmdb_space.h"
#include "store/meta/recent_rows.h"
#include "store/meta/row_space.h"

namespace covey {

struct LmdbOptions {
  // Address space, not memory or disk: less under `ulimit -v`, and doubled when it is full.
  uint64_t map_bytes = 64 * kGiB;
  // For cold pages and long cursors; it outlives the Lmdb. Null: the writer reads them.
  Pool* loaders = nullptr;
  // Pages are checked before LMDB reads them, until a check() has passed (lmdb_paths.h).
  bool check_as_read = false;
  bool begins_small = false;  // as KvOptions says; make_room() ends it
};

class LmdbCompaction;
class LmdbPaths;

class Lmdb : public FoldTarget {
 public:
  // Opens or creates the file; its folder is made. `writer` runs one piece of work at a time and
  // outlives the Lmdb. Errors: kIo, kNoSpace, kCorrupt, kInvalid (a format of the future).
  static Result<std::unique_ptr<Lmdb>> open(std::string file, LmdbOptions options, Pool& writer);
  // REQUIRES: no cursor lives, no fold is under way.
  ~Lmdb() override;

  Result<std::optional<FoldPosition>> position() override;
  Result<std::optional<std::string>> get(std::string_view key) override;
  std::unique_ptr<FoldCursor> cursor() override;
  void forget_warm_rows() override { residency_.forget(); }
  void note_cold_rows(std::vector<ColdRow>* cold, TimePoint now) override {
    residency_.note_in(moving_ ? nullptr : cold, now);
  }
  Task<void> load(ColdRow row) override;
  Task<Status> fold(std::shared_ptr<const MemTable> rows, FoldPosition position) override;
  RowSpace space() const;
  bool roomy() const override { return space_->roomy(); }
  bool room_for_repair() const override { return space_->room_for_repair(); }
  Task<void> make_room() override;
  // Keeps the present state from being overwritten while it lives. As scan(), but in key order.
  std::unique_ptr<FoldCursor> long_cursor();
  Result<std::unique_ptr<FoldCheck>> scan(RowSink each) override;
  Result<std::unique_ptr<FoldCheck>> check() override;
  Task<void> aside(std::function<void()> work) override;
  bool wants_cursors_back() const override { return moving_; }
  bool wants_haste(uint64_t bytes_read) const override;

  // Reads every row through LMDB and compares the numbers with what it counts. Blocks; for rebuilds
  // and tests. What may be damaged is looked at by LmdbCheck.
  Status verify();

 private:
  friend class LmdbCompaction;
  friend class LmdbCursor;
  class PinnedCheck;
  Lmdb(std::string file, LmdbOptions options, Pool& writer);
  void long_cursor_made();
  void long_cursor_gone();
  // Only the rows before `end_key`, if there is one.
  Task<Status> fold_here(std::shared_ptr<const MemTable> rows, FoldPosition position,
                         std::optional<std::string> end_key = {});
  Task<void> readers_ended();
  Task<Status> grow_map();
  // As LmdbPaths::check. Errors: also row_is_cold(). REQUIRES: there are paths.
  Result<std::string> check_path(const LmdbReader& reader, RowKind kind, std::string_view lmdb_key,
                                 bool walking);
  Result<std::optional<std::string>> look_up(LmdbReader& reader, std::string_view key);
  // Null: LMDB may read any page.
  LmdbPaths* unchecked() const;

  std::string file_;
  LmdbOptions options_;
  Pool& writer_;
  MDB_env* env_ = nullptr;
  std::unique_ptr<LmdbSpace> space_;
  LmdbDatabases databases_;
  std::unique_ptr<LmdbReaders> readers_;
  LmdbReaders::State spent_;  // the state before the shared one, until the writer ends it
  LmdbResidency residency_;
  RecentRows recent_;
  size_t loads_ = 0;                      // under way
  bool long_cursor_ = false;              // there is one
  bool moving_ = false;                   // the map is to be moved: no transaction may be under way
  Event reader_gone_;                     // the long cursor, or a load
  RowSpace before_cursor_;                // when the long cursor was made
  Semaphore turn_{1};                     // for a fold, or for a step of a compaction
  LmdbCompaction* compaction_ = nullptr;  // under way
  Status
      file_in_doubt_;  // an error: a start may find the other file of a compaction, so folds fail
  std::unique_ptr<LmdbPaths> paths_;
  LmdbReader first_state_;  // keeps what paths_ reads
};

}  // namespace covey
