// Making and opening LMDB's file (docs/internals/formats/metadata.md). Blocks.
#pragma once

#include <lmdb.h>

#include <string>

#include "base/core/result.h"
#include "store/meta/lmdb_readers.h"

namespace covey {

// With its folder, durably, unless it is there. Errors: kIo, kNoSpace.
Status create_lmdb_file(const std::string& file, uint64_t map_bytes);
// The caller closes it. Errors: kIo, kNoSpace, kCorrupt, kInvalid (a format of the future).
Result<MDB_env*> open_lmdb_env(const std::string& file, uint64_t map_bytes,
                               LmdbDatabases& databases);
struct LmdbReplaced {
  Status status;
  bool is_in_doubt = false;  // it failed, and a start may find either file
};
// Renames it, durably.
LmdbReplaced replace_lmdb_file(const std::string& from, const std::string& to);
// Errors: kIo.
Status sync_lmdb_folder(const std::string& file);

}  // namespace covey
