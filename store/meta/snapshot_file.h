// Snapshot files: writing one from a store that serves, reading one back.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/async/clock.h"
#include "base/async/disk.h"
#include "base/core/limits.h"
#include "store/meta/fold_target.h"
#include "store/meta/snapshot_format.h"

namespace covey {

// If the rows exceed this memory, sorting them takes as much disk space as the snapshot.
inline constexpr uint64_t kSnapshotSortBytes = 32 * kMiB;

struct SnapshotSource {
  FoldTarget& target;     // its scan begins before write_snapshot() first suspends
  const bool& cancelled;  // asked now and then; lives as long as the work
  uint64_t sort_bytes = kSnapshotSortBytes;
};

// Writes the source's rows to `path`, at most so fast, and reads it back before it bears that name
// (the name is durable). Errors: kCorrupt, kNoSpace, kOverloaded (cancelled, or the target needs
// the rows to be let go), kIo; what was written is removed.
Task<Result<KvSnapshot>> write_snapshot(Disk& disk, Clock& clock, SnapshotSource source,
                                        KvSnapshot snapshot, std::string path,
                                        uint64_t bytes_per_second);

// Reads a whole snapshot and checks all of it. Rows reach `each` in order as they are read: of a
// file that turns out to be damaged, too. `after_piece` may do something slow with them. Errors:
// kNotFound, kCorrupt, kInvalid (a format of the future), kIo.
Task<Result<KvSnapshot>> read_snapshot(Disk& disk, std::string path, RowSink each,
                                       std::function<Task<Status>()> after_piece = {});

// The header only.
Task<Result<KvSnapshot>> read_snapshot_header(Disk& disk, std::string path);

// Fills a new target with a snapshot's rows. After an error the target is of no use.
Task<Result<KvSnapshot>> restore_snapshot(Disk& disk, std::string path, FoldTarget& target);

}  // namespace covey
