// BlockCache: a gateway's copies of the blocks that it has read, as the data nodes store them.
//
// A block never changes, so a copy is good for as long as a head names it. Records are appended to
// files of the cache's folder, and the oldest file goes when room is needed. Kv has their places.
// The files are not synced: each read verifies its record, and whatever fails is a miss. New places
// reach the journal in groups, so a crash loses only those of the last seconds.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/async/jobs.h"
#include "base/async/memory_budget.h"
#include "base/async/runtime.h"
#include "base/async/turns.h"
#include "store/block/blocks.h"
#include "store/block/segment_options.h"
#include "store/meta/kv.h"

namespace covey {

class BlockCache {
 public:
  // Brings a whole block from the replicas. Errors: as Blocks::get.
  using Fetch = std::function<Task<Result<Blob>>(BlockKey key, TimePoint deadline, bool sealed)>;
  // Everything outlives it. `memory` holds the blocks on their way to the disk.
  BlockCache(CacheOptions options, Runtime runtime, Kv& kv, MemoryShare& memory, Fetch fetch);

  // As Blocks::get. A miss fetches the whole block.
  Task<Result<Blob>> get(BlockKey key, uint32_t offset, uint32_t size, TimePoint deadline,
                         bool sealed);

  const CacheUsage& usage() const { return usage_; }
  // Opens the folder, logs new places, and erases the places of records whose files are gone.
  Job job();

 private:
  Task<Status> open();
  Task<Status> list_files();
  Task<Result<Blob>> read(BlockKey key, uint32_t offset, uint32_t size);
  Task<Status> keep(BlockKey key, Blob payload);
  Task<Status> begin_file();
  Task<Status> remove_oldest();
  Task<Status> log_places();
  bool has_stale_places() const;
  Task<Status> maintain(Scope& scope);
  Status note(Status done);
  std::string path_of(uint64_t file) const;

  CacheOptions options_;
  uint64_t file_bytes_;  // at most, but for a file of one record
  Runtime runtime_;
  Kv& kv_;
  MemoryShare& memory_;
  Fetch fetch_;
  Turns<BlockKey> misses_;              // so that a block is fetched once
  Semaphore changing_{1};               // the folder
  std::map<uint64_t, uint64_t> files_;  // their sizes, the oldest first
  std::shared_ptr<File> newest_;        // null: the next record begins a file
  bool is_open_ = false;
  TimePoint open_again_at_;
  uint64_t gone_bytes_ = 0;  // since places were last erased
  WriteBatch unlogged_;      // places that a crash would lose
  CacheUsage usage_;
};

}  // namespace covey
