// SavedCounts: writes the block index to the journal together with the byte counts that each change
// affects, so that a start need not scan the index (docs/internals/adr/0034-change-log.md).
//
// The counts are trusted only with the checkpoint row. It says that the previous process maintained
// them until it ended, and which files it was missing.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "store/block/segment_files.h"
#include "store/meta/kv.h"

namespace covey {

class SavedCounts {
 public:
  // Everything outlives it. `live_bytes`: by partition. `boot` counts this node's starts.
  SavedCounts(Kv& kv, SegmentFiles& files, std::map<PartitionId, uint64_t>& live_bytes,
              uint64_t boot)
      : kv_(kv), files_(files), live_bytes_(live_bytes), boot_(boot) {}

  // Reads the counts of the known segments and of the partitions. If the previous process left a
  // checkpoint, returns its SegmentFiles::missing_digest(). Errors: kCorrupt, kIo.
  Result<std::optional<uint64_t>> load();

  // What has changed in memory is saved with a later write().
  void note_count(uint64_t segment) { segments_.insert(segment); }
  void note_end(uint64_t segment) { ends_.insert(segment); }
  void note_partition(PartitionId home) { homes_.insert(home); }
  // The segment is the newest of its directory, and the only one there that may grow.
  void note_newest(uint64_t segment);
  void forget_newest();
  // Something has bypassed the journal, so there is no checkpoint before the next fold.
  void note_unlogged() { needs_fold_ = true; }

  // As Kv::write_deferred.
  Status write(WriteBatch batch);
  // The next write() erases the checkpoint.
  void invalidate() { is_valid_ = false; }
  bool has_checkpoint() const { return is_valid_ && files_.changes() == file_changes_; }
  // Saves a part of what was noted while there was no checkpoint. Errors: those of Kv.
  Task<Status> prepare_checkpoint();
  // REQUIRES: the counts in memory are exact. Errors: kUnavailable (not now), those of Kv.
  Status write_checkpoint();

  static std::string row_key(uint64_t segment);

 private:
  Status write_with_counts(WriteBatch batch, size_t rows);
  void add_count(WriteBatch& batch, uint64_t segment) const;
  size_t noted() const { return segments_.size() + homes_.size(); }

  Kv& kv_;
  SegmentFiles& files_;
  std::map<PartitionId, uint64_t>& live_bytes_;
  const uint64_t boot_;
  std::set<uint64_t> segments_, ends_;
  std::set<PartitionId> homes_;
  std::set<uint64_t> newest_;  // those with Segment::newest
  uint64_t file_changes_ = 0;  // at the checkpoint
  bool has_row_ = false, is_valid_ = false, needs_fold_ = false;
};

}  // namespace covey
