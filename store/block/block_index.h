// BlockIndex: where this node's copies of blocks are, which versions it refuses, and how many bytes
// are live or garbage.
//
// The places are rows in Kv (segment_store.h says how they survive a crash). A row stays while its
// file is missing, and counts again when the file is back.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/clock.h"
#include "store/block/blocks.h"
#include "store/block/saved_counts.h"
#include "store/block/segment_files.h"
#include "store/meta/kv.h"

namespace covey {

Result<BlockPlace> decode_block_place(std::string_view bytes);

class BlockIndex {
 public:
  // `boot`: as for SavedCounts.
  BlockIndex(Kv& kv, SegmentFiles& files, uint64_t boot = 0)
      : kv_(kv), files_(files), saved_(kv, files, home_bytes_, boot) {}

  // The look-ups below block for a cold row. block_loads.h has what does not.
  Kv& kv() const { return kv_; }

  // Whether a segment has the block. With `count`: also the following blocks of the version.
  bool has_record(const BlockKey& key, uint32_t count = 1) const;
  // The block, if it is a small body that is still a row (store/meta/body_rows.h). Errors: as
  // find().
  Result<std::optional<KvValue>> find_row(const BlockKey& key) const;
  // In either form. A row may not be durable yet.
  bool has(const BlockKey& key) const;
  // nullopt: no such block here. Errors: kCorrupt, kIo.
  Result<std::optional<BlockPlace>> find(const BlockKey& key) const;
  struct Listed {
    BlockId id;
    uint32_t bytes = 0;
    TimePoint written;  // at the latest; blocks from before the start: at the start
    uint64_t segment = 0;
    size_t dir = 0;  // number of its data directory
    bool missing = false;
  };
  // Blocks of one partition in order, from behind `after` on. `with_missing`: also those whose
  // file is missing.
  Result<std::vector<Listed>> list(PartitionId home, std::optional<BlockId> after, size_t limit,
                                   bool with_missing = false) const;
  Result<std::vector<Listed>> blocks_of(PartitionId home, const VersionId& version) const;
  std::optional<BlockId> first_of(PartitionId home, const VersionId& version) const;
  // Whether a block of the version was or may have been written after `since`.
  bool written_since(PartitionId home, const VersionId& version, TimePoint since) const;

  bool refused(VersionId version) const;
  // Whether the version is refused for good: it was proved that no row will ever name it again. A
  // refusal that may still be taken back does not count. Errors: kCorrupt, kIo (not known).
  Result<bool> refused_for_good(VersionId version) const;
  // Whether this node accepts new blocks of the version. Errors: kStale (refused), kCorrupt (not
  // known).
  Status may_be_named(VersionId version) const;
  // The same for copies of existing blocks, which only a final refusal rejects.
  Status may_be_stored(VersionId version) const;

  // Bytes of the records of one partition.
  uint64_t bytes_of(PartitionId home) const;
  uint64_t live_bytes() const { return live_bytes_; }
  uint64_t dead_bytes() const { return dead_bytes_; }

  // ---- Changes. Each is visible before it suspends. Errors: those of Kv; nothing has changed
  // then.

  SavedCounts& saved() { return saved_; }
  static void remember(WriteBatch& batch, const BlockKey& key, const BlockPlace& place);
  // Makes a record that counts as garbage the block's copy, together with `batch`. An earlier copy
  // becomes garbage.
  Status add(const BlockKey& key, const BlockPlace& place, WriteBatch batch);
  // Forgets a copy that is damaged.
  Status lose(const BlockKey& key, const BlockPlace& place);
  // Forgets every block of the version and refuses later ones; durable when it completes.
  Task<Status> drop(PartitionId home, VersionId version, RefusalTerm term);
  // Together with `batch`; durable when it completes.
  Task<Status> forget(std::vector<BlockKey> keys, WriteBatch batch);
  // Forgets the segment; durable when it completes. Its file stays.
  Task<Status> remove_segment(uint64_t segment);

  // Counts a new record, as garbage until it is added.
  void count_record(const BlockPlace& place);
  // Counts the next `rows` of the index, and returns those of their blocks whose files are missing.
  // Blocks may come and go between the calls. After the last row the new counts replace the old
  // ones, and the next call starts over, as it does after an error. Errors: kCorrupt, kIo.
  struct Recounted {
    std::vector<BlockKey> missing;
    bool more = false;
  };
  Task<Result<Recounted>> recount(size_t rows);
  // Instead of a recount. REQUIRES: the counts of the segments and partitions are exact.
  void sum_counts();

 private:
  using Placed = std::vector<std::pair<BlockKey, BlockPlace>>;
  Status erase(const Placed& blocks, WriteBatch batch);
  void count_live(const BlockKey& key, const BlockPlace& place);
  void count_dead(const BlockKey& key, const BlockPlace& place);
  void take_recount();

  std::string recounted_to_;  // rows below this key; empty: no count is running
  std::map<PartitionId, uint64_t> recounted_bytes_;
  Kv& kv_;
  SegmentFiles& files_;
  uint64_t live_bytes_ = 0, dead_bytes_ = 0;
  std::map<PartitionId, uint64_t> home_bytes_;  // of live records
  SavedCounts saved_;
};

}  // namespace covey
