#include "store/meta/lmdb_env.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <system_error>

#include "base/core/codec.h"
#include "base/core/seeded_bug.h"
#include "base/os/blocking_files.h"
#include "store/meta/lmdb_row.h"

namespace covey {
namespace {

constexpr uint32_t kMetadataFormat = 1;
constexpr unsigned kReadersMax = 64;
constexpr std::string_view kFormatKey = "format";

std::string lmdb_folder(const std::string& file) {
  const std::string folder = std::filesystem::path(file).parent_path();
  return folder.empty() ? "." : folder;
}

// With its parents, durably.
Status make_folder(const std::string& folder) {
  std::filesystem::path missing = std::filesystem::absolute(folder).lexically_normal();
  std::vector<std::filesystem::path> parents;
  for (; !std::filesystem::exists(missing); missing = missing.parent_path())
    parents.push_back(missing.parent_path());
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error)
    return fail(ErrorCode::kIo, "cannot create directory " + folder + ": " + error.message());
  for (const auto& parent : parents) {
    TRY_STATUS(sync_folder(parent));
  }
  return {};
}

Status check_format(const std::string& file, MDB_txn* txn, MDB_dbi meta) {
  MDB_val key = val_of(kFormatKey), data;
  int rc = mdb_get(txn, meta, &key, &data);
  if (rc == MDB_NOTFOUND) {
    std::string value;
    Writer(value).u32(kMetadataFormat);
    std::string row = checksummed_row(RowKind::kMeta, kFormatKey, value);
    data = val_of(row);
    return lmdb_error(mdb_put(txn, meta, &key, &data, 0), "storing the format");
  }
  TRY_STATUS(lmdb_error(rc, "reading the format"));
  if (!row_intact(RowKind::kMeta, kFormatKey, view_of(data)))
    return row_corrupt(kFormatKey, "checksum mismatch");
  uint32_t format = Reader(view_of(data).substr(kRowCrcBytes)).u32();
  if (format != kMetadataFormat)
    return fail(
        ErrorCode::kInvalid,
        fmt::format(
            "{} uses format {}, but this version supports format {}; run the version that wrote it",
            file, format, kMetadataFormat));
  return {};
}

Status open_at(MDB_env* env, const std::string& file, uint64_t map_bytes,
               LmdbDatabases& databases) {
  mdb_env_set_maxdbs(env, 8);
  mdb_env_set_maxreaders(env, kReadersMax);
  TRY_STATUS(lmdb_error(mdb_env_set_mapsize(env, map_bytes), "setting the map size"));
  // Never NOSYNC, NOMETASYNC or WRITEMAP. No read-ahead: look-ups are random.
  unsigned flags = MDB_NOSUBDIR | MDB_NOTLS | MDB_NORDAHEAD;
  if (int rc = mdb_env_open(env, file.c_str(), flags, 0600); rc != MDB_SUCCESS) {
    Status failed = lmdb_error(rc, "opening");
    return fail(failed.code(), failed.error().message + " (" + file + ")");
  }
  MDB_txn* txn = nullptr;
  TRY_STATUS(lmdb_error(mdb_txn_begin(env, nullptr, 0, &txn), "opening databases"));
  int rc = mdb_dbi_open(txn, "rows", MDB_CREATE, &databases.rows);
  if (rc == MDB_SUCCESS) rc = mdb_dbi_open(txn, nullptr, 0, &databases.main);
  if (rc == MDB_SUCCESS) rc = mdb_dbi_open(txn, "long", MDB_CREATE, &databases.longs);
  if (rc == MDB_SUCCESS) rc = mdb_dbi_open(txn, "meta", MDB_CREATE, &databases.meta);
  Status ready = rc == MDB_SUCCESS ? check_format(file, txn, databases.meta)
                                   : lmdb_error(rc, "opening databases");
  if (!ready) {
    mdb_txn_abort(txn);
    return ready;
  }
  return lmdb_error(mdb_txn_commit(txn), "opening databases");
}

}  // namespace

Status sync_lmdb_folder(const std::string& file) { return sync_folder(lmdb_folder(file)); }

// Under another name until it is whole: a power cut while LMDB lays out its first pages leaves what
// no LMDB opens.
Status create_lmdb_file(const std::string& file, uint64_t map_bytes) {
  TRY_STATUS(make_folder(lmdb_folder(file)));
  if (std::filesystem::exists(file) || SEEDED_BUG("meta-created-in-place")) return {};
  const std::string fresh = file + ".new";
  std::error_code error;
  std::filesystem::remove(fresh, error);
  if (error) return fail(ErrorCode::kIo, "cannot remove " + fresh + ": " + error.message());
  LmdbDatabases databases;
  TRY(MDB_env * env, open_lmdb_env(fresh, map_bytes, databases));
  mdb_env_close(env);
  std::filesystem::remove(fresh + "-lock", error);
  std::filesystem::rename(fresh, file, error);
  if (error) return fail(ErrorCode::kIo, "cannot rename " + fresh + ": " + error.message());
  return sync_lmdb_folder(file);
}

LmdbReplaced replace_lmdb_file(const std::string& from, const std::string& to) {
  // Before the rename, because the process may be out of descriptors.
  const Fd folder(::open(lmdb_folder(to).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (folder.value < 0) return {file_error("open", lmdb_folder(to))};
  if (std::rename(from.c_str(), to.c_str()) != 0) {
    const bool may_be_done = errno == EIO;
    return {file_error("rename", from), may_be_done};
  }
  // The lock file holds nothing that outlives the process.
  (void)std::rename((from + "-lock").c_str(), (to + "-lock").c_str());
  if (::fsync(folder.value) != 0) return {file_error("sync", lmdb_folder(to)), true};
  return {};
}

Result<MDB_env*> open_lmdb_env(const std::string& file, uint64_t map_bytes,
                               LmdbDatabases& databases) {
  MDB_env* env = nullptr;
  TRY_STATUS(lmdb_error(mdb_env_create(&env), "creating an environment"));
  const Status opened = open_at(env, file, map_bytes, databases);
  if (opened) return env;
  mdb_env_close(env);
  return std::unexpected<Error>(opened.error());
}

}  // namespace covey
