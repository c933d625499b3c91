// SegmentWriter: appends blocks to the active segment. Blocks that wait together are written
// together and share one sync. A block is in the index as soon as its record is durable.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "base/async/runtime.h"
#include "base/core/level.h"
#include "store/block/active_segment.h"
#include "store/block/block_index.h"
#include "store/block/segment_files.h"
#include "store/block/segment_options.h"
#include "store/meta/kv.h"

namespace covey {

// Only compaction may use the ballast: it frees more than it takes.
enum class MovedBy { kCompaction, kOther };
inline constexpr size_t kRecordsMovedAtOnce = 128;  // by compaction

class SegmentWriter {
 public:
  // `options` outlives it, too; `scope` is joined by its owner.
  SegmentWriter(const SegmentOptions& options, Clock& clock, Scope& scope, Kv& kv,
                SegmentFiles& files, BlockIndex& index, ActiveSegment& active);
  // REQUIRES: nothing is written any more.
  ~SegmentWriter();

  // As SegmentStore::put and SegmentStore::make_room.
  Task<Status> put(BlockKey key, BlockOwner owner, Blob payload, WriteBatch batch,
                   std::vector<uint32_t> chunk_crcs);
  Task<Status> make_room();
  // Writes a block that is here already as a new record. Its old one is garbage then.
  // Errors: kStale (it was dropped meanwhile), those of put().
  Task<Status> move(BlockKey key, BlockOwner owner, Blob payload, MovedBy by);
  // Later requests get kUnavailable.
  void close() { closed_ = true; }

  bool failed() const { return failed_; }  // the disk did
  Level waiting() const;                   // blocks for the disk

 private:
  struct Pending {
    BlockKey key;
    BlockOwner owner;
    Blob payload;
    WriteBatch batch;
    bool move = false;
    Event done;
    Status status;
    bool only_room = false;            // nothing is written
    std::vector<uint32_t> chunk_crcs;  // empty: not computed yet
    bool compacts = false;
  };

  Task<Status> append(Pending& pending);
  Task<void> write_groups();
  std::vector<Pending*> next_group();
  Task<void> write_group(std::vector<Pending*> group);
  Status written_at(Pending& pending, const BlockPlace& place, uint64_t end);
  Status still_here(const BlockKey& key);
  void disk_failed(const Error& error);
  void note_active();

  const SegmentOptions& options_;
  Clock& clock_;
  Scope& scope_;
  Kv& kv_;
  SegmentFiles& files_;
  BlockIndex& index_;
  ActiveSegment& active_;
  std::deque<Pending*> waiting_;
  bool writing_ = false, failed_ = false, closed_ = false;
};

}  // namespace covey
