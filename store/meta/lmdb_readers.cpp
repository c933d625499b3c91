#include "store/meta/lmdb_readers.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/core/check.h"

namespace covey {

LmdbReaders::~LmdbReaders() {
  idle_.insert(idle_.end(), cursors_.begin(), cursors_.end());
  for (LmdbReader& reader : idle_) {
    for (MDB_cursor* cursor : reader.cursors) mdb_cursor_close(cursor);
    mdb_txn_abort(reader.txn);
  }
}

Result<LmdbReader> LmdbReaders::acquire() {
  if (!idle_.empty()) {
    LmdbReader reader = idle_.back();
    idle_.pop_back();
    int rc = mdb_txn_renew(reader.txn);
    for (MDB_cursor* cursor : reader.cursors)
      if (rc == MDB_SUCCESS) rc = mdb_cursor_renew(reader.txn, cursor);
    if (rc == MDB_SUCCESS) return reader;
    release(reader);
    return fail(ErrorCode::kIo, lmdb_error(rc, "renewing a read transaction").error().message);
  }
  LmdbReader reader;
  TRY_STATUS(lmdb_error(mdb_txn_begin(env_, nullptr, MDB_RDONLY, &reader.txn),
                        "starting a read transaction"));
  for (size_t level = 0; level < kKeyLevels; ++level) {
    int rc = mdb_cursor_open(reader.txn, level == 0 ? databases_.rows : databases_.longs,
                             &reader.cursors[level]);
    CHECK(rc == MDB_SUCCESS);
  }
  return reader;
}

// LMDB tells neither where its map begins nor the roots of its trees. But it returns a tree's
// record as a pointer into the map, and the few records stand at the end of one page, which has its
// number.
Result<LmdbReaders::State> LmdbReaders::newest() const {
  auto state = std::make_shared<LmdbState>();
  TRY_STATUS(lmdb_error(mdb_txn_begin(env_, nullptr, MDB_RDONLY, &state->txn),
                        "starting a read transaction"));
  MDB_stat stat{};
  uint64_t used = 0;
  for (MDB_dbi database : {databases_.rows, databases_.longs, databases_.meta}) {
    TRY_STATUS(lmdb_error(mdb_stat(state->txn, database, &stat), "starting a read transaction"));
    used += stat.ms_branch_pages + stat.ms_leaf_pages + stat.ms_overflow_pages;
  }
  MDB_envinfo file{};
  mdb_env_info(env_, &file);
  LmdbMap& map = state->map;
  map.page_bytes = stat.ms_psize, map.pages = uint64_t{file.me_last_pgno} + 1;
  state->space = {used * map.page_bytes, (map.pages - std::min(map.pages, used)) * map.page_bytes};
  const char* record = nullptr;
  for (const auto& [name, tree] : {std::pair("rows", &map.rows), std::pair("long", &map.longs)}) {
    MDB_val key = val_of(name), data;
    TRY_STATUS(lmdb_error(mdb_get(state->txn, databases_.main, &key, &data),
                          "starting a read transaction"));
    record = view_of(data).data();
    *tree = LmdbTree::parse(record);
  }
  const auto aligned_to = std::min(map.page_bytes, static_cast<uint64_t>(::sysconf(_SC_PAGESIZE)));
  const char* page =
      record + (aligned_to - reinterpret_cast<uintptr_t>(record) % aligned_to) - map.page_bytes;
  map.base = page - load_native<uint64_t>(page) * map.page_bytes;
  return state;
}

Result<LmdbReaders::State> LmdbReaders::shared() {
  if (!shared_) {
    TRY(shared_, newest());
  }
  return shared_;
}

Result<LmdbReader> LmdbReaders::share() {
  TRY(State state, shared());
  LmdbReader reader;
  if (!cursors_.empty()) reader = std::move(cursors_.back()), cursors_.pop_back();
  reader.txn = state->txn, reader.shared = std::move(state);
  for (size_t level = 0; level < kKeyLevels; ++level) {
    MDB_cursor*& cursor = reader.cursors[level];
    const int rc =
        cursor
            ? mdb_cursor_renew(reader.txn, cursor)
            : mdb_cursor_open(reader.txn, level == 0 ? databases_.rows : databases_.longs, &cursor);
    if (rc == MDB_SUCCESS) continue;
    release(std::move(reader));
    shared_.reset();
    // LMDB refuses a transaction that has met a damaged page.
    if (rc == MDB_BAD_TXN) return share();
    return fail(ErrorCode::kIo, lmdb_error(rc, "starting a read transaction").error().message);
  }
  return reader;
}

void LmdbReaders::release(LmdbReader reader) {
  if (reader.shared) {
    reader.shared.reset(), reader.txn = nullptr;
    cursors_.push_back(std::move(reader));
    return;
  }
  mdb_txn_reset(reader.txn);
  idle_.push_back(reader);
}

}  // namespace covey
