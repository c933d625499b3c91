// The settings of SegmentStore and its parts.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "base/async/disk.h"
#include "base/async/disk_waits.h"
#include "base/async/rng.h"
#include "base/core/limits.h"
#include "base/core/result.h"
#include "store/meta/body_rows.h"

namespace covey {

enum class Tier : uint8_t { kFast, kSlow };
// A body below this size stays on a fast disk: a slow one would seek for longer than it reads.
inline constexpr uint32_t kSlowBodyBytesMin = 256 * kKiB;

// An arbiter's blocks leave this part of its capacity to rows. Without room for these it could not
// vote, and nothing would be served.
inline constexpr uint64_t kArbiterRowsShare = 8;

struct CacheOptions {
  std::string dir;  // empty: there is no cache
  uint64_t bytes = 0;
};

struct SegmentOptions {
  std::vector<std::string> dirs;    // data directories; segments stand in DIR/segments
  std::set<size_t> slow_dirs;       // by their numbers in `dirs`; never the first
  std::set<size_t> hard_disk_dirs;  // likewise: those where a seek takes milliseconds
  size_t carried_bytes_max = kCarriedBytesMax;
  uint64_t segment_bytes = kSegmentBytes;  // a multiple of kDirectAlign
  size_t open_files_max = kOpenSegmentsMax;
  uint64_t boot = 0;  // counts this node's starts
  // A write of at least this size begins and ends at multiples of kDirectAlign.
  size_t align_from_bytes = kDirectBytesMin;
  // A client's read takes a whole block at once. Other threads then read and decrypt it, where the
  // loop would do so with smaller pieces.
  bool reads_whole_blocks = false;
  // While less of a fast disk is free, bodies go from there to the slow ones.
  uint64_t evict_below_percent = 20;
  bool is_arbiter = false;
  uint64_t capacity_bytes = 0;  // of an arbiter; 0: all of its disks
  CacheOptions cache;
  // When a file was last written, for segments from before there was a slow folder. 0: not known.
  std::function<int64_t(const std::string& path)> written_ms;
  // Whether other nodes have copies of the blocks. Empty: no.
  std::function<bool()> is_replicated;
  // Called when a disk failed that the node cannot do without. Its state is unknown then: main()
  // ends the process.
  std::function<void(const Error&)> fatal;
  DiskWaits* waits = nullptr;  // hears of writes; may be null
  Rng* sample_rng = nullptr;   // chooses the samples of the disks; null: that of the runtime

  // The first directory also holds the node's identity, snapshots and, by default, its journal.
  bool can_lose(size_t dir) const { return dir > 0 && is_replicated && is_replicated(); }
  Tier tier_of(size_t dir) const { return slow_dirs.contains(dir) ? Tier::kSlow : Tier::kFast; }
};

}  // namespace covey
