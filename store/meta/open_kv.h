// Opening the metadata store.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/async/disk_waits.h"
#include "base/async/runtime.h"
#include "base/core/limits.h"
#include "store/meta/fold_target.h"
#include "store/meta/kv.h"
#include "store/meta/row_space.h"

namespace covey {

class Lmdb;

struct KvOptions {
  std::string dir;          // the metadata folder; LMDB's file is dir/meta.mdb
  std::string journal_dir;  // empty: dir/journal
  // Folders that may still have journal files, from earlier settings. These files are read, and
  // removed when they are no longer needed.
  std::vector<std::string> other_journal_dirs;
  // Where closed journal files are copied before they are used again; empty: nowhere.
  std::string archive_dir;
  // Asked before each copy; false: none is made (space is short). Empty: always.
  std::function<bool()> may_archive;
  // For rebuilds: existing journal files are neither overwritten, copied nor removed.
  bool keep_journals = false;
  // For rebuilds of a damaged store: the journal is read up to the first damage, and this text gets
  // a description of the damage.
  std::string* damage = nullptr;
  uint64_t first_sequence = 1;  // of an empty store
  // Called once when the disk failed. Its state is unknown then, so nothing more is acknowledged:
  // main() ends the process. Writes that wait fail with kIo.
  std::function<void(const Error&)> fatal;
  DiskWaits* waits = nullptr;  // hears of commits and cold reads; may be null

  // Called once, later on the loop, when a look-up, a scan or verify() met damage in LMDB's file.
  std::function<void(const Error&)> damaged;
  // LMDB's file is read as a whole before it is opened (lmdb_check.h). open_local_kv() only.
  bool check = false;
  // Instead, its pages are checked as they are read, until verify() has passed (lmdb_paths.h).
  bool check_as_read = false;
  // The replayed rows stay in memory until a fold is due or the store is idle, because each may
  // need a page from the disk.
  bool folds_later = false;
  // Most of the reserves for a full disk are made only when the store begins to fill.
  bool begins_small = false;

  uint64_t journal_file_bytes = 16 * kMiB;
  size_t journal_files_max = 6;
  size_t fold_bytes = 8 * kMiB;         // the active table is folded when it is this large
  size_t fold_erased_passed = 500000;   // or when scans have stepped over so many erased rows
  size_t table_bytes_max = 24 * kMiB;   // both tables together; beyond it kOverloaded
  size_t waiting_bytes_max = 4 * kMiB;  // of batches that wait for the disk; beyond it kOverloaded
  size_t batch_bytes_max = 4 * kMiB;    // of one batch; beyond it kTooLarge
};

// Opens or creates the store: reads LMDB's position, and replays the journal from there. Errors:
// kCorrupt (acknowledged batches are damaged: the node must not vote; the message says what to do),
// kIo, kNoSpace. `target` and what `runtime` refers to outlive the store.
Task<Result<std::unique_ptr<Kv>>> open_kv(KvOptions options, Runtime runtime, FoldTarget& target);

// The same on real LMDB, with its threads, all owned by the store.
Task<Result<std::unique_ptr<Kv>>> open_local_kv(KvOptions options, Runtime runtime);

// Which full disk makes the store refuse writes that only add data, such as a put of a few KiB.
// They fail with kNoSpace.
enum class KvFull : uint8_t { kNo, kTables, kJournal };
// A call makes the store look for free space again, as a refused write does. REQUIRES: `kv` comes
// from open_kv() or open_local_kv().
KvFull full_disk(Kv& kv);

// Counts rows that are only in the journal so far, too. REQUIRES: `kv` comes from open_local_kv().
RowSpace space_of(Kv& kv);
// REQUIRES: the same.
Lmdb& lmdb_of(Kv& kv);

}  // namespace covey
