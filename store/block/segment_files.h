// SegmentFiles: the segment files of this node. It knows where each file is and how much of it is
// used, and keeps the files open that were used last.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/async/disk.h"
#include "store/block/segment_format.h"
#include "store/meta/kv.h"

namespace covey {

struct Segment {
  size_t dir = 0;                      // number of its data directory
  uint64_t end = kSegmentHeaderBytes;  // of the records known to Kv
  uint64_t used = 0, dead = 0;         // bytes of records
  uint64_t found_bytes = 0;            // of the file, when it was opened
  bool closed = true;
  bool deleted = false;  // by somebody else, while this process had it
  bool thinned = false;  // as SegmentStore::set_thinned()
  TimePoint written;     // the last time something was
  // For eviction.h.
  bool was_read = false;  // for a client, since `used_ms`
  bool evicted = false;   // only small bodies are left
  int64_t used_ms = 0;    // when it was last read or written; 0: not looked up yet
};

class SegmentFiles {
 public:
  SegmentFiles(Disk& disk, std::vector<std::string> dirs);

  const std::vector<std::string>& dirs() const { return dirs_; }
  // Where the segments of a data directory are.
  std::string folder(size_t dir) const { return dirs_[dir] + "/segments"; }
  static std::string name(uint64_t segment);
  // REQUIRES: the segment is known.
  std::string path(uint64_t segment) const;

  std::map<uint64_t, Segment>& all() { return segments_; }
  const std::map<uint64_t, Segment>& all() const { return segments_; }
  bool contains(uint64_t segment) const { return segments_.contains(segment); }
  // nullptr: it is gone.
  const Segment* find(uint64_t segment) const;
  // REQUIRES: the segment is known.
  Segment& at(uint64_t segment) { return segments_.at(segment); }
  Segment& add(uint64_t segment) { return segments_[segment]; }
  // Forgets the segment. Its file stays.
  void remove(uint64_t segment);

  // Errors: kNotFound (the segment is gone), kIo.
  Task<Result<std::shared_ptr<File>>> file(uint64_t segment);
  // The segment's file is open already.
  void keep_open(uint64_t segment, std::shared_ptr<File> file);
  void close_all() { open_files_.clear(); }

  // The row of a segment in Kv: the position up to which the index knows its records.
  static std::string row_key(uint64_t segment);
  void remember(WriteBatch& batch, uint64_t segment) const;
  // Of the row with its `used_ms`.
  static std::string use_key(uint64_t segment) { return row_key(segment) + 'u'; }

  // Marks the segments of a directory whose files somebody has deleted. `active` are those that are
  // written now. Returns whether any of them has live blocks. Errors: kNotFound, kIo (the folder
  // cannot be listed; nothing is concluded).
  Task<Result<bool>> find_deleted(size_t dir, std::function<bool(uint64_t)> active);

 private:
  Disk& disk_;
  std::vector<std::string> dirs_;
  std::map<uint64_t, Segment> segments_;
  std::list<std::pair<uint64_t, std::shared_ptr<File>>> open_files_;  // most recently used first
};

}  // namespace covey
