// LmdbReaders: LMDB's read transactions and their cursors, kept for the next look-up.
//
// Loop thread only, except where it says otherwise.
#pragma once

#include <lmdb.h>

#include <memory>
#include <vector>

#include "store/meta/lmdb_pages.h"
#include "store/meta/row_space.h"

namespace covey {

struct LmdbDatabases {
  MDB_dbi main = 0, rows = 0, longs = 0, meta = 0;
};

// The state after a commit, which all look-ups of the loop share. The writer's thread begins and
// ends its transaction, because both write to LMDB's lock file and so may wait for the disk.
struct LmdbState {
  LmdbState() = default;
  LmdbState(const LmdbState&) = delete;
  ~LmdbState() { mdb_txn_abort(txn); }

  MDB_txn* txn = nullptr;
  LmdbMap map;
  RowSpace space;
};

// A read transaction with a cursor per level of the key encoding.
struct LmdbReader {
  std::shared_ptr<const LmdbState> shared;  // null: the transaction is its own
  MDB_txn* txn = nullptr;
  MDB_cursor* cursors[kKeyLevels] = {};
};

class LmdbReaders {
 public:
  using State = std::shared_ptr<const LmdbState>;

  // `env` is open, and outlives this.
  LmdbReaders(MDB_env* env, LmdbDatabases databases) : env_(env), databases_(databases) {}
  LmdbReaders(const LmdbReaders&) = delete;
  // REQUIRES: all readers are released.
  ~LmdbReaders();

  // A reader of the newest state, with a transaction of its own. It may wait for the disk.
  Result<LmdbReader> acquire();
  // A reader of shared().
  Result<LmdbReader> share();
  void release(LmdbReader reader);

  Result<State> shared();
  // Any thread.
  Result<State> newest() const;
  // Returns the state before. Null: shared() takes the newest when it is next asked.
  State replace(State state) { return std::exchange(shared_, std::move(state)); }

 private:
  MDB_env* env_;
  LmdbDatabases databases_;
  State shared_;
  std::vector<LmdbReader> cursors_;  // for share(), without a transaction
  std::vector<LmdbReader> idle_;     // reset transactions, kept for their slot
};

}  // namespace covey
