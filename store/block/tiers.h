// Tiers: the fast data folders of a node and its slow ones. Each tier has an active segment and a
// writer of its own, so that a slow disk holds up no write to a fast one. When one tier is full the
// other takes the block.
//
// Loop thread only.
#pragma once

#include <memory>

#include "store/block/active_segment.h"
#include "store/block/segment_writer.h"

namespace covey {

class Tiers {
 public:
  // `options` outlives it, too; `scope` is joined by its owner.
  Tiers(const SegmentOptions& options, Runtime runtime, Scope& scope, Kv& kv, SegmentFiles& files,
        BlockIndex& index);

  bool has_slow() const { return slow_ != nullptr; }
  Tier of_dir(size_t dir) const { return options_.tier_of(dir); }
  ActiveSegment& active(Tier tier) { return one(tier).active; }
  bool is_active(uint64_t segment) const;

  // As the functions of SegmentWriter with these names.
  Task<Status> put(BlockKey key, BlockOwner owner, Blob payload, WriteBatch batch,
                   std::vector<uint32_t> chunk_crcs);
  Task<Status> make_room();
  Task<Status> move(Tier to, BlockKey key, BlockOwner owner, Blob payload, MovedBy by);
  void close();
  bool failed() const { return fast_.writer.failed() || (slow_ && slow_->writer.failed()); }
  Level waiting() const;
  // Closes the files.
  void release();

 private:
  struct One {
    One(Tier tier, const SegmentOptions& options, Runtime runtime, Scope& scope, Kv& kv,
        SegmentFiles& files, BlockIndex& index)
        : active(runtime, files, options, tier),
          writer(options, runtime.clock, scope, kv, files, index, active) {}
    ActiveSegment active;
    SegmentWriter writer;
  };
  One& one(Tier tier) { return tier == Tier::kSlow && slow_ ? *slow_ : fast_; }
  Task<Status> put_in_either(BlockKey key, BlockOwner owner, Blob payload, WriteBatch batch,
                             std::vector<uint32_t> chunk_crcs);

  const SegmentOptions& options_;
  One fast_;
  std::unique_ptr<One> slow_;  // null: there is no slow folder
};

}  // namespace covey
