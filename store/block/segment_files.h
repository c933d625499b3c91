// SegmentFiles: the segment files of this node. It knows where each file is and how much of it is
// used, and keeps the files open that were used last.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/async/disk.h"
#include "base/async/loop.h"
#include "store/block/segment_format.h"
#include "store/meta/kv.h"

namespace covey {

// Of a block's record.
struct BlockPlace {
  uint64_t segment = 0;
  uint32_t start = 0;
  uint32_t head_bytes = 0;
  uint32_t payload_bytes = 0;
  uint64_t record_bytes() const { return head_bytes + payload_bytes; }
  bool operator==(const BlockPlace&) const = default;
};

struct Segment {
  // Only a file that this process has created, and has never missed, may be appended to.
  static constexpr uint64_t kGrowing = UINT64_MAX;

  size_t dir = 0;                      // number of its data directory
  uint64_t end = kSegmentHeaderBytes;  // of the records known to Kv
  uint64_t used = 0, dead = 0;         // bytes of records
  uint64_t recounted = 0;              // live bytes that BlockIndex::recount() has passed
  uint64_t file_bytes = kGrowing;      // an older copy of the file is shorter than `end`
  bool closed = true;
  bool missing = false;  // its file is in no data folder now, or unreadable. It may come back
  bool newest = false;   // of its directory, as far as is known (saved_counts.h)
  // For compaction.h.
  bool thinned = false;   // as Compaction::set_thinned()
  bool searched = false;  // for needed records that the index does not name
  bool failed = false;    // its last compaction did
  bool reread = false;    // its blocks were verified after a read error
  TimePoint written;      // the last time something was
  // For eviction.h.
  bool was_read = false;  // for a client, since `used_ms`
  bool evicted = false;   // only small bodies are left
  int64_t used_ms = 0;    // when it was last read or written; 0: not looked up yet
};

// A copy that was made of a file while it was written has its full size, and zeros where the later
// records belong. Returns the size without those zeros. `end`: as in Segment. Errors: kIo.
Task<Result<uint64_t>> written_size(uint64_t segment, uint64_t end, uint64_t segment_bytes,
                                    File& file);

// Counters of one data directory, since the start.
struct DirActivity {
  uint64_t accesses = 0;  // writes and uncached reads, which show that the disk is awake
  uint64_t errors = 0;    // reads that failed or returned bad data
};

class SegmentFiles {
 public:
  SegmentFiles(Disk& disk, std::vector<std::string> dirs, size_t open_max);

  const std::vector<std::string>& dirs() const { return dirs_; }
  // Where the segments of a data directory are.
  std::string folder(size_t dir) const { return dirs_[dir] + "/segments"; }
  static std::string name(uint64_t segment);
  // nullopt: no segment has such a name.
  static std::optional<uint64_t> id_of(const std::string& name);
  // REQUIRES: the segment is known.
  std::string path(uint64_t segment) const;

  std::unordered_map<uint64_t, Segment>& all() { return segments_; }
  const std::unordered_map<uint64_t, Segment>& all() const { return segments_; }
  bool contains(uint64_t segment) const { return segments_.contains(segment); }
  // nullptr: it is gone.
  const Segment* find(uint64_t segment) const;
  // REQUIRES: the segment is known.
  Segment& at(uint64_t segment) { return segments_.at(segment); }
  Segment& add(uint64_t segment) { return segments_[segment]; }
  // Forgets the segment. Its file stays.
  void remove(uint64_t segment);

  // Whether the file with this record is here, and long enough.
  bool holds(const BlockPlace& place) const;
  // The segment's file was not found. The index keeps the places of its blocks.
  void set_missing(uint64_t segment);
  // The segment's file was found in this data directory, at a start or after it was missing.
  // Errors: kNotFound, kIo; the segment counts as missing then.
  Task<Status> set_found(uint64_t segment, size_t dir, uint64_t segment_bytes);
  // As set_found(), but assumes that the file has its recorded length until measure_some() has
  // opened it.
  void set_listed(uint64_t segment, size_t dir);
  // Undoes set_listed() for all files.
  void forget_listed();
  // Opens some of those files. One that is too short counts as missing, until it is found again.
  // REQUIRES: one call at a time. Errors: kOverloaded.
  Task<Status> measure_some(Loop& loop, uint64_t segment_bytes);
  bool is_measured() const { return unmeasured_.empty(); }
  // Covers which files are missing or too short; 0: none is.
  uint64_t missing_digest() const;
  // Whether a file may have records beyond its position, which only a start looks for.
  bool has_unscanned() const;
  // A write to the data directory failed. Its segments are missing until the next start, because a
  // later sync could succeed without the data, and reads could come from the page cache.
  void set_failed(size_t dir, const Error& error);
  // By the number of the directory, each with its error.
  const std::map<size_t, std::string>& failed_dirs() const { return failed_dirs_; }
  // Missing segments whose file exists but cannot be opened, each with its error.
  const std::map<uint64_t, std::string>& unreadable() const { return unreadable_; }
  // Directories in which a read has failed. SegmentWatch tests whether they still take writes.
  std::set<size_t>& suspect_dirs() { return suspect_dirs_; }
  void note_read_error(size_t dir);
  DirActivity& activity(size_t dir) { return activity_[dir]; }
  // Rises whenever a file goes missing or is found.
  uint64_t changes() const { return changes_; }

  // For reading. Errors: kNotFound (the segment was removed, or is missing now), kOverloaded, kIo
  // (the segment is missing from now on).
  Task<Result<std::shared_ptr<File>>> file(uint64_t segment);
  // The segment's file is open already. Beyond `open_max` files, the least recently used one is
  // closed as soon as no read or write holds it.
  void keep_open(uint64_t segment, std::shared_ptr<File> file);
  void close(uint64_t segment);
  void close_all() { open_files_.clear(); }

  // The row of a segment in Kv: the position up to which the index knows its records.
  static std::string row_key(uint64_t segment);
  void remember(WriteBatch& batch, uint64_t segment) const;
  // Of the row with its `used_ms`.
  static std::string use_key(uint64_t segment) { return row_key(segment) + 'u'; }

 private:
  void set_unreadable(uint64_t segment, const Error& error);
  Task<Status> measure(uint64_t segment, uint64_t segment_bytes);
  Task<Result<uint64_t>> usable_bytes(uint64_t segment, std::string path, uint64_t segment_bytes);

  Disk& disk_;
  std::vector<std::string> dirs_;
  size_t open_max_;
  std::unordered_map<uint64_t, Segment> segments_;
  std::list<std::pair<uint64_t, std::shared_ptr<File>>> open_files_;  // most recently used first
  std::map<size_t, std::string> failed_dirs_;
  std::map<uint64_t, std::string> unreadable_;
  std::vector<uint64_t> unmeasured_;
  std::set<size_t> suspect_dirs_;
  std::vector<DirActivity> activity_;
  uint64_t changes_ = 0;
};

}  // namespace covey
