// DiskProbe: decides whether this node's disks can be trusted to return what the index lists.
//
// It samples each disk (store/block/segment_sampler.h) at the start, on request, after a read
// error, and now and then while the disk is awake anyway. A sample that meets damage implies much
// more of it, so the disks are not trusted again until a scrub has read every block.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/async/jobs.h"
#include "store/block/segment_store.h"
#include "store/sync/scrub.h"

namespace covey {

// Long enough for a sleeping disk to spin up.
inline constexpr Duration kSampleWithin = std::chrono::seconds(20);

class DiskProbe {
 public:
  // Everything outlives it.
  DiskProbe(Clock& clock, SegmentStore& segments, Scrub& scrub)
      : clock_(clock), segments_(segments), scrub_(scrub), dirs_(segments.dirs().size()) {}

  // Reads the disks of the metadata and its journal. May be empty. Errors: kIo, kCorrupt.
  std::function<Task<Status>()> sample_metadata;
  void start(Jobs& jobs, Scope& scope);

  // Succeeds when all disks have passed a sample that began at `since` or later. Concurrent callers
  // share one. Errors: kUnavailable, with a message for people.
  Task<Status> confirm(TimePoint since, TimePoint deadline);
  // As SegmentWatch::check_measured.
  Status check_measured() const { return segments_.watch().check_measured(); }
  bool trusts_disks() const { return passed_once_ && doubt().empty(); }
  // What has made the disks untrustworthy; empty: nothing.
  std::string doubt() const;
  // Rises with each sample that meets damage.
  uint64_t findings() const { return findings_; }
  // When the directory last passed a sample; nullopt: not since the start.
  std::optional<TimePoint> last_read(size_t dir) const { return dirs_[dir].last_read; }

 private:
  struct Dir {
    std::optional<TimePoint> last_read;
    DirActivity seen;
  };
  struct Round {  // over all disks
    TimePoint began;
    Status outcome;
  };
  bool is_due(size_t dir);
  Task<Status> pass(Scope& scope);
  Task<void> finish();
  Task<Status> sample(size_t dir);

  Clock& clock_;
  SegmentStore& segments_;
  Scrub& scrub_;
  std::vector<Dir> dirs_;
  Jobs::Running* job_ = nullptr;  // null before the start and after the stop
  bool wants_round_ = true, passed_once_ = false;
  std::optional<Round> last_round_;
  Event round_ended_;
  std::optional<TimePoint> reading_since_;
  TimePoint rests_until_;
  std::string damage_, metadata_error_;
  uint64_t findings_ = 0;
};

}  // namespace covey
