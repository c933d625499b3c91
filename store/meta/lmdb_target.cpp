#include "store/meta/lmdb_target.h"

#include <fmt/core.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "base/core/check.h"
#include "base/core/codec.h"
#include "base/core/human.h"
#include "base/core/ids.h"
#include "base/core/round.h"
#include "base/os/descriptors.h"
#include "base/os/resources.h"
#include "store/meta/damaged_row.h"
#include "store/meta/lmdb_compaction.h"
#include "store/meta/lmdb_cursor.h"
#include "store/meta/lmdb_env.h"
#include "store/meta/lmdb_paths.h"
#include "store/meta/lmdb_row.h"

namespace covey {
Status lmdb_error(int rc, const char* doing) {
  std::string text = fmt::format("LMDB error while {}: {}", doing, mdb_strerror(rc));
  switch (rc) {
    case MDB_SUCCESS: return {};
    case MDB_MAP_FULL: return fail(ErrorCode::kNoSpace, text);
    case MDB_CORRUPTED:
    case MDB_PAGE_NOTFOUND:
    case MDB_INVALID:
    case MDB_VERSION_MISMATCH: return fail(ErrorCode::kCorrupt, text);
    default: return fail(file_error_code(rc), text);
  }
}

std::unexpected<Error> row_corrupt(std::string_view lmdb_key, const char* how) {
  return fail(ErrorCode::kCorrupt,
              fmt::format("metadata row {}: {}; repair this node's copy from the other replicas",
                          hex_encode(lmdb_key.substr(0, 64)), how),
              kDamagedRow);
}

Lmdb::Lmdb(std::string file, LmdbOptions options, Pool& writer)
    : file_(std::move(file)), options_(options), writer_(writer) {
  // Threads and the heap need the rest of a limited address space.
  if (const uint64_t limit = own_resources().address_bytes; limit / 8 < options_.map_bytes)
    options_.map_bytes = round_up(limit / 8, 16 * kMiB);
}

Lmdb::~Lmdb() {
  if (first_state_.txn) readers_->release(first_state_);
  spent_.reset(), readers_.reset();
  if (env_) mdb_env_close(env_);
}

Result<std::unique_ptr<Lmdb>> Lmdb::open(std::string file, LmdbOptions options, Pool& writer) {
  std::unique_ptr<Lmdb> lmdb(new Lmdb(file, options, writer));
  const uint64_t map_bytes = lmdb->options_.map_bytes;
  TRY_STATUS(create_lmdb_file(file, map_bytes));
  LmdbCompaction::remove_copy_of(file);
  if (options.check_as_read) {
    TRY(lmdb->paths_, LmdbPaths::open(file));
  }
  TRY(lmdb->env_, open_lmdb_env(file, map_bytes, lmdb->databases_));
  lmdb->readers_ = std::make_unique<LmdbReaders>(lmdb->env_, lmdb->databases_);
  if (lmdb->paths_) {
    TRY(lmdb->first_state_, lmdb->readers_->acquire());
  }
  lmdb->space_ = std::make_unique<LmdbSpace>(lmdb->env_, options.begins_small);
  lmdb->space_->top_up();
  TRY_STATUS(sync_lmdb_folder(file));
  return lmdb;
}

LmdbPaths* Lmdb::unchecked() const { return paths_ && paths_->needed() ? paths_.get() : nullptr; }

Result<std::optional<FoldPosition>> Lmdb::position() {
  TRY(LmdbReader reader, readers_->acquire());
  MDB_val key = val_of(kPositionKey), data;
  int rc = mdb_get(reader.txn, databases_.meta, &key, &data);
  std::string stored = rc == MDB_SUCCESS ? std::string(view_of(data)) : "";
  readers_->release(reader);
  if (rc == MDB_NOTFOUND) return std::optional<FoldPosition>();
  TRY_STATUS(lmdb_error(rc, "reading the journal position"));
  if (!row_intact(RowKind::kMeta, kPositionKey, stored))
    return row_corrupt(kPositionKey, "checksum mismatch");
  Reader r(std::string_view(stored).substr(kRowCrcBytes));
  FoldPosition position;
  position.sequence = r.u64();
  position.generation = r.u64();
  if (!r.done()) return row_corrupt(kPositionKey, "malformed value");
  return std::optional<FoldPosition>(position);
}

RowSpace Lmdb::space() const {
  const Result<LmdbReaders::State> state = readers_->shared();
  return state ? (*state)->space : RowSpace();
}

namespace {

// A look-up that found nothing is believed only if the rows on both sides are intact and enclose
// the key (adr/0001-absence.md). REQUIRES: `next` is the answer of MDB_SET_RANGE for `key`.
Status check_absence(MDB_cursor* cursor, RowKind kind, std::string_view key, int rc, MDB_val next,
                     MDB_val next_data) {
  constexpr size_t kCheckedBytesMax = 1024;  // a larger value is on pages of its own: maybe a read
  auto intact = [&](const MDB_val& k, const MDB_val& d) {
    return d.mv_size > kCheckedBytesMax || row_intact(kind, view_of(k), view_of(d));
  };
  MDB_val before, before_data;
  if (rc == MDB_SUCCESS) {
    if (view_of(next) <= key) return row_corrupt(key, "keys in a page are out of order");
    if (!intact(next, next_data)) return row_corrupt(view_of(next), "an adjacent row is damaged");
    rc = mdb_cursor_get(cursor, &before, &before_data, MDB_PREV);
  } else if (rc == MDB_NOTFOUND) {
    rc = mdb_cursor_get(cursor, &before, &before_data, MDB_LAST);
    if (rc == MDB_NOTFOUND) {
      MDB_stat stat;
      mdb_stat(mdb_cursor_txn(cursor), mdb_cursor_dbi(cursor), &stat);
      return stat.ms_entries == 0 ? Status()
                                  : row_corrupt(key, "rows are missing from the database");
    }
  }
  if (rc == MDB_NOTFOUND) return {};
  TRY_STATUS(lmdb_error(rc, "looking up a row"));
  if (view_of(before) >= key) return row_corrupt(key, "keys in a page are out of order");
  if (!intact(before, before_data))
    return row_corrupt(view_of(before), "an adjacent row is damaged");
  return {};
}

}  // namespace

Result<std::string> Lmdb::check_path(const LmdbReader& reader, RowKind kind,
                                     std::string_view lmdb_key, bool walking) {
  const auto reason = walking ? LmdbPaths::Reason::kWalk : LmdbPaths::Reason::kKey;
  if (!reader.shared || !residency_.is_noting()) return paths_->check(kind, lmdb_key, reason);
  Result<std::string> last =
      paths_->check(kind, lmdb_key, reason, [&](uint64_t offset, uint64_t bytes) {
        return residency_.has(reader.shared->map, offset, bytes);
      });
  if (last.is(ErrorCode::kOverloaded)) return residency_.note(kind, lmdb_key, walking);
  return last;
}

Result<std::optional<std::string>> Lmdb::look_up(LmdbReader& reader, std::string_view key) {
  std::string name_space, buffer;
  for (size_t level = 0; level < kKeyLevels; ++level) {
    RowKind kind = level == 0 ? RowKind::kRoot : RowKind::kLong;
    size_t chunk_bytes = level == 0 ? kRootChunkBytes : kLongChunkBytes;
    bool leaf = key.size() < chunk_bytes;
    std::string_view lmdb_key = key.substr(0, chunk_bytes);
    if (level > 0) {
      buffer = name_space;
      buffer.append(lmdb_key);
      lmdb_key = buffer;
    }
    if (unchecked()) {
      TRY(const std::string last, check_path(reader, kind, lmdb_key, false));
    }
    const LmdbMap& map = reader.shared->map;
    if (residency_.is_noting() && !residency_.check_path(map, kind, lmdb_key, false))
      return row_is_cold();
    MDB_val at = val_of(lmdb_key), data;
    MDB_cursor* cursor = reader.cursors[level];
    int rc = mdb_cursor_get(cursor, &at, &data, MDB_SET_RANGE);
    if (rc != MDB_SUCCESS && rc != MDB_NOTFOUND)
      return std::unexpected<Error>(lmdb_error(rc, "looking up a row").error());
    if (rc == MDB_NOTFOUND || view_of(at) != lmdb_key) {
      TRY_STATUS(check_absence(cursor, kind, lmdb_key, rc, at, data));
      return std::optional<std::string>();
    }
    if (residency_.is_noting()) {
      TRY_STATUS(residency_.check_value(map, kind, lmdb_key, view_of(data), false));
    }
    if (!row_intact(kind, lmdb_key, view_of(data)))
      return row_corrupt(lmdb_key, "checksum mismatch");
    std::string_view value = view_of(data).substr(kRowCrcBytes);
    if (leaf) return std::optional<std::string>(std::string(value));
    if (value.size() != kNamespaceBytes) return row_corrupt(lmdb_key, "malformed value");
    name_space = std::string(value);
    key.remove_prefix(chunk_bytes);
  }
  return row_corrupt(key, "the key is nested too deeply");
}

Result<std::optional<std::string>> Lmdb::get(std::string_view key) {
  TRY(const LmdbReaders::State state, readers_->shared());
  if (const RecentRows::Value* known = recent_.find(state, key)) return *known;
  TRY(LmdbReader reader, readers_->share());
  auto found = look_up(reader, key);
  readers_->release(std::move(reader));
  if (found) recent_.keep(key, *found);
  if (found.is(ErrorCode::kCorrupt)) on_damage(found.error());
  return found;
}

std::unique_ptr<FoldCursor> Lmdb::cursor() {
  auto reader = readers_->share();
  if (!reader) return std::make_unique<LmdbCursor>(*this, reader.error());
  return std::make_unique<LmdbCursor>(*this, std::move(*reader));
}

Task<void> Lmdb::load(ColdRow row) {
  Result<LmdbReaders::State> shared = readers_->shared();
  if (moving_ || !shared) co_return;
  auto work = [paths = unchecked(), state = std::move(*shared), row = std::move(row)]() mutable {
    const auto reason = row.reads_on ? LmdbPaths::Reason::kWalk : LmdbPaths::Reason::kKey;
    // The look-up hears of damage when it is repeated.
    const bool sound = !paths || paths->check(static_cast<RowKind>(row.database), row.key, reason);
    if (sound) load_lmdb_pages(state->map, row);
    state.reset();  // it may be the last owner
    return true;
  };
  ++loads_;
  Pool& pool = options_.loaders ? *options_.loaders : writer_;
  (void)co_await pool.run(std::move(work));
  --loads_;
  reader_gone_.set();
}

Status Lmdb::verify() {
  TRY(LmdbReader reader, readers_->acquire());
  Status result;
  for (size_t level = 0; level < 2 && result; ++level) {
    RowKind kind = level == 0 ? RowKind::kRoot : RowKind::kLong;
    MDB_cursor* cursor = reader.cursors[level];
    MDB_stat stat;
    mdb_stat(reader.txn, mdb_cursor_dbi(cursor), &stat);
    size_t rows = 0;
    std::string previous;
    MDB_val key, data;
    int rc = mdb_cursor_get(cursor, &key, &data, MDB_FIRST);
    for (; rc == MDB_SUCCESS && result; rc = mdb_cursor_get(cursor, &key, &data, MDB_NEXT)) {
      if (rows++ > 0 && view_of(key) <= previous)
        result = row_corrupt(view_of(key), "out of order");
      if (!row_intact(kind, view_of(key), view_of(data)))
        result = row_corrupt(view_of(key), "checksum mismatch");
      previous = view_of(key);
    }
    if (result && rc != MDB_NOTFOUND) result = lmdb_error(rc, "verifying the database");
    if (result && rows != stat.ms_entries)
      result = fail(
          ErrorCode::kCorrupt,
          fmt::format("the metadata has {}, expected {}; restore the metadata or rebuild this node",
                      human_count(rows, "row"), stat.ms_entries));
  }
  readers_->release(reader);
  return result;
}

}  // namespace covey
