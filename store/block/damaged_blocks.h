// DamagedBlocks: copies that were found to be bad or missing, so that a peer's copy has to take
// their place. The index forgets a bad copy. It keeps the place of one whose file is missing.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>

#include "base/async/runtime.h"
#include "store/block/block_index.h"
#include "store/block/segment_files.h"
#include "store/meta/kv.h"

namespace covey {

class DamagedBlocks {
 public:
  DamagedBlocks(Runtime runtime, Scope& scope, Kv& kv, SegmentFiles& files, BlockIndex& index);

  // Sets the function that is called for each copy that is bad or missing.
  void on_damaged(std::function<void(const BlockKey&)> callback) { damaged_ = std::move(callback); }
  // Errors: those of Kv::write_deferred.
  Status set_aside(const BlockKey& key, const BlockPlace& place, const Error& error);
  // The blocks that the index finds in the segment. Scans the whole index. Errors: kCorrupt, kIo.
  Task<Result<std::vector<BlockKey>>> blocks_in(uint64_t segment);
  // Recounts the index, and reports the blocks whose files are missing or too short. Returns how
  // many there are. REQUIRES: one call at a time.
  Task<Result<uint64_t>> report_missing();
  uint64_t quarantined() const { return quarantined_; }  // since the start
  // Rises with each report of a block of the partition, and at once when a disk fails.
  uint64_t reports(PartitionId home) const;

 private:
  Task<void> keep_for_inspection(BlockKey key, BlockPlace place);
  Task<void> report_all(std::vector<BlockKey> keys);
  void report(const BlockKey& key);

  Runtime runtime_;
  Scope& scope_;
  Kv& kv_;
  SegmentFiles& files_;
  BlockIndex& index_;
  std::function<void(const BlockKey&)> damaged_;
  std::map<PartitionId, uint64_t> reports_;
  uint64_t quarantined_ = 0;
  size_t kept_ = 0;  // records kept for inspection
};

}  // namespace covey
