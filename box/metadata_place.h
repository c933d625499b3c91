// Where a node's metadata stands: LMDB and the identity in meta_dir, the journal and what a rebuild
// needs below the data directories.
#pragma once

#include <string>
#include <vector>

#include "config/config.h"
#include "store/meta/open_kv.h"
#include "store/meta/snapshots.h"

namespace covey {

// Folders and sizes; the rest is the caller's.
KvOptions kv_options(const Config& config);
// Every folder in which journals of this node may stand, by any setting.
std::vector<std::string> journal_dirs(const Config& config);
// The sealed copy of the node's identity.
std::string identity_copy(const Config& config);

// A full disk must stop neither the journal nor LMDB, so their files are overwritten in place where
// the file system can do that. REQUIRES: the store is not open. Blocks: what an older release left
// is written anew once. Errors: kNoSpace (for that), kIo.
Status keep_metadata_in_place(const Config& config);

// An empty meta_dir beside data directories that hold a journal or snapshots is not a new node's:
// if it started as one, nothing would be left to rebuild from. Errors: kCorrupt, with what to do.
Status metadata_not_lost(const Config& config);

// The cluster's level that this node has reached stands beside its metadata, and is read before
// anything else: a release that does not know the level must not judge or mend what it finds.
// Errors: kNotImplemented (this release is too old), kCorrupt.
Status check_level(const Config& config);
// Synced when it returns. Errors: kIo.
Status keep_level(const Config& config, uint32_t level);

}  // namespace covey
