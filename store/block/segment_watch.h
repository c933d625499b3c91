// SegmentWatch: notices segment files that go missing under a running node, and those that come
// back. Reads would not: a file that is open can be read after it was deleted or unmounted.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "store/block/damaged_blocks.h"
#include "store/block/segment_files.h"
#include "store/block/tiers.h"

namespace covey {

class SegmentWatch {
 public:
  // Everything outlives it.
  SegmentWatch(const SegmentOptions& options, Runtime runtime, SegmentFiles& files,
               DamagedBlocks& damaged, const Tiers& tiers)
      : options_(options),
        loop_(runtime.loop),
        disk_(runtime.disk),
        files_(files),
        damaged_(damaged),
        tiers_(tiers) {}

  // The start has found the files, and has counted the index unless it used a checkpoint.
  void begin(bool used_checkpoint) {
    counted_ = files_.changes(), uses_checkpoint_ = used_checkpoint;
  }
  // Until the next look(), which recounts so that an error in the counts cannot last for years.
  bool uses_checkpoint() const { return uses_checkpoint_; }
  bool is_counted() const { return counted_ == files_.changes(); }
  // Succeeds once the job has opened the files that the start has only listed. Until then the index
  // may name blocks of a truncated file. Errors: kUnavailable.
  Status check_measured() const;
  // Whether a file is missing or too short.
  bool lacks_files() const { return files_.missing_digest() != 0; }
  // Lists the data folders. If files went or came, it reports all blocks that are missing now, and
  // returns their number. A file that this node has no row of waits for the next start.
  // Errors: kCorrupt, kIo (of the index).
  Task<Result<uint64_t>> look() { return look_into_dirs(Listing::kAll); }
  // The same for folders that have changed or failed a read.
  Task<Result<uint64_t>> look_at_changes() { return look_into_dirs(Listing::kChanged); }
  // Looks every few seconds, and lists only folders that have changed: a listing may wake a disk.
  Job job();
  // Tells without the disk whether a folder has changed, as folder_stamp() of box/disk_watch.h.
  // Unset, or an empty stamp: the folder is listed each time.
  std::function<Task<std::string>(std::string folder)> stamp_of;
  // Called after a look at which files went or came.
  std::function<void()> on_change;

  // As SegmentFiles::changes().
  uint64_t changes() const { return files_.changes(); }
  // The data directories that the last look could not list, each with its error.
  const std::map<std::string, std::string>& missing_dirs() const { return missing_dirs_; }
  // Likewise those that have failed a write.
  std::map<std::string, std::string> failed_dirs() const;
  // As SegmentFiles::unreadable().
  const std::map<uint64_t, std::string>& unreadable() const { return files_.unreadable(); }
  bool is_usable(const std::string& dir) const {
    return !missing_dirs_.contains(dir) && !failed_dirs().contains(dir);
  }
  // New blocks go to a fast directory, and none is there.
  bool lacks_fast_dirs() const;

 private:
  enum class Listing : uint8_t { kAll, kChanged };
  struct Stamps {  // before the last two listings
    std::string last, before;
    bool is_lost = false,
         is_newly_lost = false;  // the last stamp was empty; and the one before was not
  };
  Task<Status> pass(Scope& scope);
  Task<Result<uint64_t>> look_into_dirs(Listing listing);
  Task<bool> may_have_changed(size_t dir);
  Task<void> look_into(size_t dir);
  Task<Status> test_write(size_t dir);
  Task<Result<uint64_t>> follow_changes(bool recounts);

  const SegmentOptions& options_;
  Loop& loop_;
  Disk& disk_;
  SegmentFiles& files_;
  DamagedBlocks& damaged_;
  const Tiers& tiers_;
  std::map<std::string, std::string> missing_dirs_;
  std::map<size_t, Stamps> stamps_;
  uint64_t counted_ = 0;  // changes() when the index was last counted
  uint64_t looks_since_change_ = 0;
  Semaphore looking_{1};
  bool uses_checkpoint_ = false;
};

}  // namespace covey
