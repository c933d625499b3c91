// SegmentRecovery: finds the segments when a node starts, and what they hold that the index does
// not know. It is made for one start.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/async/runtime.h"
#include "store/block/block_index.h"
#include "store/block/segment_files.h"
#include "store/block/tiers.h"
#include "store/meta/kv.h"

namespace covey {

class SegmentRecovery {
 public:
  // `recovered` is called for each block that the index did not know.
  SegmentRecovery(const SegmentOptions& options, Runtime runtime, Kv& kv, SegmentFiles& files,
                  BlockIndex& index, Tiers& tiers, std::function<void(BlockKey)> recovered);

  // True: the files match the previous process's checkpoint, so the counts are exact. Errors:
  // kCorrupt, kIo, kNoSpace.
  Task<Result<bool>> run();

 private:
  struct Listed {
    uint64_t id = 0;
    size_t dir = 0;
  };
  using Found = std::vector<std::pair<BlockKey, BlockPlace>>;
  Task<Status> forget_old_index();
  Segment& add(uint64_t segment);
  Status read_rows();
  Task<Status> list_dir(size_t dir);
  std::vector<Listed> take_settled();
  Task<Status> open_files(const std::vector<Listed>& files);
  Task<Status> find_file(Listed file);
  Task<Status> open_all(std::optional<uint64_t> missing_digest);
  Task<Status> scan_if_longer(Listed file);
  Task<Status> scan(uint64_t segment, File& file);
  bool is_counted(const BlockKey& key) const;
  Task<Status> add_found(uint64_t segment, Found found);
  Task<Status> save_found(uint64_t unless_below);
  Task<Status> fold();

  const SegmentOptions& options_;
  Runtime runtime_;
  Kv& kv_;
  SegmentFiles& files_;
  BlockIndex& index_;
  Tiers& tiers_;
  std::function<void(BlockKey)> recovered_;
  std::vector<Listed> listed_;
  std::set<uint64_t> without_row_;
  bool matches_ = false;  // the checkpoint
  bool has_folded_ = false;
  uint64_t unsaved_bytes_ = 0;  // of segments: the next start would read them again
};

}  // namespace covey
