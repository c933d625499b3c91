#include "store/meta/lmdb_cursor.h"

#include "store/meta/lmdb_row.h"

namespace covey {
namespace {

RowKind kind_at(size_t level) { return level == 0 ? RowKind::kRoot : RowKind::kLong; }

}  // namespace

void LmdbCursor::corrupt(const char* how) {
  stop_at(std::move(row_corrupt(view_of(at_), how).error()));
}

void LmdbCursor::stop_at(Error error) {
  if (error_) return;  // the first one says more
  error_ = std::move(error);
  valid_ = false;
  if (avoids_disk_ && error_->code == ErrorCode::kOverloaded) lmdb_.residency_.end_last_note(end_);
  // A long one is on another thread, and its owner tells.
  if (error_->code == ErrorCode::kCorrupt && !gone_) lmdb_.on_damage(*error_);
}

bool LmdbCursor::in_namespace(size_t level) const {
  return view_of(at_).starts_with(name_space_[level]);
}

// REQUIRES: the Lmdb has paths.
bool LmdbCursor::check_path(size_t level, std::string_view lmdb_key, bool walking) {
  Result<std::string> last = lmdb_.check_path(reader_, kind_at(level), lmdb_key, walking);
  if (last) checked_to_[level] = std::move(*last);
  if (!last) stop_at(last.error());
  return last.has_value();
}

bool LmdbCursor::is_in_memory(size_t level, std::string_view lmdb_key, bool walking) {
  const Result<const char*> last =
      lmdb_.residency_.check_path(reader_.shared->map, kind_at(level), lmdb_key, walking);
  if (last) warm_to_[level] = *last;
  if (!last) stop_at(last.error());
  return last.has_value();
}

int LmdbCursor::step(size_t level) {
  walks_ = true;
  MDB_cursor* cursor = reader_.cursors[level];
  if (lmdb_.unchecked()) {
    const int rc = mdb_cursor_get(cursor, &at_, nullptr, MDB_GET_CURRENT);
    if (rc != MDB_SUCCESS) return rc;
    if (view_of(at_) >= checked_to_[level] && !check_path(level, view_of(at_), true))
      return MDB_CORRUPTED;
  }
  if (avoids_disk_ && keys_[level] == warm_to_[level]) {
    const int rc = mdb_cursor_get(cursor, &at_, nullptr, MDB_GET_CURRENT);
    if (rc != MDB_SUCCESS) return rc;
    if (!is_in_memory(level, std::string(view_of(at_)) + '\0', true)) return MDB_CORRUPTED;
  }
  return mdb_cursor_get(cursor, &at_, &data_, MDB_NEXT);
}

int LmdbCursor::find(size_t level, std::string_view rest) {
  probe_ = name_space_[level];
  probe_.append(rest.substr(0, level == 0 ? kRootChunkBytes : kLongChunkBytes));
  if (lmdb_.unchecked() && !check_path(level, probe_, false)) return MDB_CORRUPTED;
  if (avoids_disk_ && !is_in_memory(level, probe_, false)) return MDB_CORRUPTED;
  walks_ = false;
  if (probe_.empty()) return mdb_cursor_get(reader_.cursors[level], &at_, &data_, MDB_FIRST);
  at_ = val_of(probe_);
  return mdb_cursor_get(reader_.cursors[level], &at_, &data_, MDB_SET_RANGE);
}

void LmdbCursor::seek(std::string_view key) {
  if (error_) return;
  prefix_.clear();
  last_ = {};
  std::string target(key);  // `key` may be a view of this cursor's own
  settle(0, find(0, target), target);
}

void LmdbCursor::next() { settle(level_, step(level_), {}); }

void LmdbCursor::settle(size_t level, int rc, std::string_view rest) {
  valid_ = false;
  while (true) {
    if (rc != MDB_SUCCESS && rc != MDB_NOTFOUND) {
      return stop_at(lmdb_error(rc, "scanning").error());
    }
    if (rc == MDB_NOTFOUND || !in_namespace(level)) {
      if (level == 0) return;
      --level;  // this namespace ends: go on after the row that named it
      prefix_.resize(prefix_bytes_[level]);
      rest = {};
      rc = step(level);
      continue;
    }
    std::string_view lmdb_key = view_of(at_), stored = view_of(data_);
    keys_[level] = lmdb_key.data();
    if (avoids_disk_ && !lmdb_.residency_.check_value(reader_.shared->map, kind_at(level), lmdb_key,
                                                      stored, walks_))
      return stop_at(row_is_cold().error());
    if (!row_intact(kind_at(level), lmdb_key, stored)) return corrupt("checksum mismatch");
    if (level == 0 && !last_.empty() && lmdb_key <= last_)
      return corrupt("keys in a page are out of order");
    if (level == 0) last_ = lmdb_key;
    std::string_view chunk = lmdb_key.substr(name_space_[level].size());
    value_ = stored.substr(kRowCrcBytes);
    if (lmdb_key.size() < kLmdbKeyBytesMax) {
      level_ = level;
      key_ = chunk;
      if (level > 0) {
        long_key_ = prefix_;
        long_key_.append(chunk);
        key_ = long_key_;
      }
      valid_ = true;
      return;
    }
    if (value_.size() != kNamespaceBytes || level + 1 == kKeyLevels)
      return corrupt("malformed value");
    rest = rest.starts_with(chunk) ? rest.substr(chunk.size()) : std::string_view();
    prefix_bytes_[level] = prefix_.size();
    prefix_.append(chunk);
    name_space_[++level] = value_;
    rc = find(level, rest);
  }
}

}  // namespace covey
