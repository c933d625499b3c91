// ActiveSegment: the segment of a tier that records are appended to, and the space for the next
// one. A write of compaction may use the ballast (ballast.h), a put may not.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <memory>

#include "base/async/runtime.h"
#include "store/block/ballast.h"
#include "store/block/segment_files.h"
#include "store/block/segment_options.h"

namespace covey {

class ActiveSegment {
 public:
  ActiveSegment(Runtime runtime, SegmentFiles& files, const SegmentOptions& options, Tier tier);

  // While `elsewhere` says that another tier has room, puts leave some of each disk to the
  // metadata.
  void leave_room_while(std::function<bool()> elsewhere) { elsewhere_ = std::move(elsewhere); }

  // Looks at the ballast and the free space of a data directory. Errors: kIo.
  Task<Status> open(size_t dir);
  // Makes sure that the active segment has room for a record, and that whoever writes it may use
  // that room. `move`: compaction does. Errors: kNoSpace, kNotFound (no folder), kIo.
  Task<Status> ready(size_t payload_bytes, bool move);
  // As ready() for a put. A node without blocks takes no space for it while much is free.
  Task<Status> look_for_room();
  // Nothing more is appended to the active segment; what was reserved for it beyond its end is
  // given back.
  Task<void> close();
  // Takes the directory out of use if `written` is an I/O error and the node can do without it.
  // Returns whether it did.
  bool retire_if_failed(size_t dir, const Status& written);
  // A write met a full disk: puts are refused for a moment.
  void found_full();
  // Compaction has freed space in the directory. The ballast is paid back, and puts may try again.
  Task<void> freed(size_t dir);
  // Closes the file.
  void release() { file_.reset(); }

  uint64_t id() const { return id_; }  // 0: there is none
  const std::shared_ptr<File>& file() const { return file_; }
  // The data directory of the segment, or the first of its tier.
  const std::string& folder() const {
    return options_.dirs[files_.contains(id_) ? files_.at(id_).dir : dirs_.front()];
  }
  bool tight() const { return tight_; }

 private:
  bool takes_room_of_rows(const DiskSpace& space) const;
  bool needs_no_reserve(const DiskSpace& space) const;
  Task<Status> next(bool move);
  Task<Status> make(size_t dir, bool of_ballast);

  Runtime runtime_;
  SegmentFiles& files_;
  const SegmentOptions& options_;
  uint64_t segment_bytes_;
  std::vector<size_t> dirs_;  // of its tier
  std::function<bool()> elsewhere_;
  Ballast ballast_;
  uint64_t id_ = 0;
  std::shared_ptr<File> file_;
  bool tight_ = true;     // there is no space for another segment
  TimePoint full_until_;  // puts are refused until then
};

}  // namespace covey
