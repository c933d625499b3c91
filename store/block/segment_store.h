// SegmentStore: this node's copies of blocks, as checksummed records in append-only segment files.
//
// A put is durable when it completes. Concurrent puts are written together and share one sync.
//
// Kv keeps the place of each block and the position up to which each segment is indexed. A put does
// not wait for these rows, so a start scans the segments from their positions. A position is never
// ahead of the index, because it is written in the same batch as a place or later.
//
// Each part has a header: segment_files.h, block_index.h, segment_writer.h, segment_reader.h,
// segment_recovery.h, segment_watch.h, compaction.h, tiers.h, eviction.h.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/async/runtime.h"
#include "base/core/level.h"
#include "store/block/block_index.h"
#include "store/block/compaction.h"
#include "store/block/damaged_blocks.h"
#include "store/block/eviction.h"
#include "store/block/segment_files.h"
#include "store/block/segment_options.h"
#include "store/block/segment_reader.h"
#include "store/block/segment_sampler.h"
#include "store/block/segment_watch.h"
#include "store/meta/kv.h"

namespace covey {

class SegmentStore {
 public:
  SegmentStore(SegmentOptions options, Runtime runtime, Kv& kv);

  // Finds the segments and scans the parts that Kv does not know yet. `recovered` is called for
  // each block found there: whether its other copies exist is no longer known. It scans the index
  // unless the files match a checkpoint (saved_counts.h). Errors: kCorrupt, kIo, kNoSpace.
  Task<Status> open(std::function<void(BlockKey)> recovered);
  // Completes the current writes. Later requests, such as those of other nodes that do not know
  // yet, get kUnavailable. REQUIRES: completed before the store is destroyed.
  Task<void> close();
  SavedCounts& saved() { return index_.saved(); }

  // Which blocks are here, which versions are refused, and what that takes.
  const BlockIndex& index() const { return index_; }

  // Additions to `batch` are written together with the block's place.
  Task<Status> put(BlockKey key, BlockOwner owner, Blob payload, WriteBatch batch) {
    return put(key, std::move(owner), std::move(payload), std::move(batch), {});
  }
  // The same for a caller that already has chunk_crcs_of(payload).
  Task<Status> put(BlockKey key, BlockOwner owner, Blob payload, WriteBatch batch,
                   std::vector<uint32_t> chunk_crcs) {
    return tiers_.put(key, std::move(owner), std::move(payload), std::move(batch),
                      std::move(chunk_crcs));
  }
  // Makes sure that a whole block can be put: creates the next segment if the active one is too
  // full. Errors: kNoSpace, kIo, kUnavailable, kOverloaded.
  Task<Status> make_room() { return tiers_.make_room(); }
  Level waiting() const { return tiers_.waiting(); }  // blocks for the disk

  // Errors: kNotFound; kCorrupt and kIo (the copy no longer counts, and is repaired).
  Task<Result<SegmentReader::Stored>> get(BlockKey key, uint32_t offset, uint32_t size,
                                          CheckedBy by = CheckedBy::kChecksums) {
    return reader_.get(key, offset, size, by);
  }
  // The head of the block's record. Errors: kNotFound, kCorrupt, kIo.
  Task<Result<RecordHead>> head_of(BlockKey key) { return reader_.head_of(key); }
  // The whole block and the head of its record, both verified, read past the page cache.
  Task<Result<std::pair<RecordHead, Blob>>> read_record(BlockKey key) {
    return reader_.read_record(key);
  }

  // Forgets every block of the version and refuses later ones; durable when it completes.
  Task<Status> drop(PartitionId home, VersionId version,
                    RefusalTerm term = RefusalTerm::kPermanent) {
    return index_.drop(home, version, term);
  }
  // Forgets blocks that belong to other nodes now. A scan of their segments may bring them back,
  // which does no harm.
  Task<Status> forget(std::vector<BlockKey> keys) { return forget(std::move(keys), WriteBatch()); }
  // The same in one step with `batch`, and visible before it suspends.
  Task<Status> forget(std::vector<BlockKey> keys, WriteBatch batch) {
    return index_.forget(std::move(keys), std::move(batch));
  }
  // Writes the block anew, to this tier or the only one. Errors: kNotFound, kCorrupt, those of
  // put().
  Task<Status> relocate(BlockKey key, Tier to);

  SegmentReader& reader() { return reader_; }
  DamagedBlocks& damaged() { return damaged_; }
  SegmentWatch& watch() { return watch_; }
  SegmentSampler& sampler() { return sampler_; }
  DirActivity activity(size_t dir) { return files_.activity(dir); }
  Compaction& compaction() { return compaction_; }

  // Moves the live blocks out of the segment with the most garbage, and removes that segment. More
  // than half of it has to be garbage, or less while the disk is full. True if it did something.
  Task<Result<bool>> compact_one() { return compaction_.compact_one(); }

  // Moves the bodies of one segment to the slow folders, if a fast one is too full. True if it did;
  // compaction then frees the space.
  Task<Result<bool>> evict_one() { return eviction_.evict_one(); }

  const SegmentOptions& options() const { return options_; }
  const std::vector<std::string>& dirs() const { return options_.dirs; }
  bool has_slow_dirs() const { return tiers_.has_slow(); }
  uint64_t slow_bytes() const;                 // of live records
  std::vector<uint64_t> bytes_by_dir() const;  // likewise

 private:
  SegmentOptions options_;
  Runtime runtime_;
  Kv& kv_;
  Scope scope_;
  SegmentFiles files_;
  BlockIndex index_;
  DamagedBlocks damaged_;
  SegmentReader reader_;
  Tiers tiers_;
  SegmentWatch watch_;
  SegmentSampler sampler_;
  Compaction compaction_;
  Eviction eviction_;
};

}  // namespace covey
