// DiskWaits: how long this node's writes and cold reads wait for their disks. Requests wait longer
// while a disk is slow (docs/internals/adr/0030-slow-disks.md).
//
// Loop thread only.
#pragma once

#include <list>
#include <map>
#include <string>
#include <string_view>

#include "base/async/clock.h"
#include "base/async/event.h"

namespace covey {

// A shorter wait fits into the fixed time limits, and counts as none.
inline constexpr Duration kSlowDiskFrom = std::chrono::milliseconds(250);
// A wait of this length is a stall, of which the operator hears.
inline constexpr Duration kDiskStallFrom = std::chrono::seconds(5);
// A request waits so long for disks. A disk that takes longer counts as failed.
inline constexpr Duration kDiskPatience = std::chrono::seconds(60);
// A step of a request waits for the sync that is under way, then for its own, which may be slower.
inline constexpr int kDiskWaitsPerStep = 3;

// The longest waits of one node that are under way, or have just ended.
struct DiskWait {
  Duration any{0};
  Duration read{0};  // for metadata that is not in memory
};

class DiskWaits {
 public:
  enum class Kind : uint8_t { kWrite, kRead };

 private:
  struct Begun {
    TimePoint at;
    std::string_view folder;
    Kind kind;
  };

 public:
  explicit DiskWaits(const Clock& clock) : clock_(clock) {}

  // One wait, as long as this lives.
  class Timer {
   public:
    // `waits` may be null. `folder` outlives the timer.
    Timer(DiskWaits* waits, std::string_view folder, Kind kind);
    Timer(const Timer&) = delete;
    ~Timer();

   private:
    DiskWaits* waits_;
    std::list<Begun>::iterator begun_;
  };

  // Call it several times a second while a wait is under way. In a long gap the process stood
  // still, which is not the disk's fault.
  void tick();
  DiskWait now() const;
  struct Longest {
    Duration took{0};
    TimePoint until;  // now, if it goes on
  };
  // The longest wait of about the last ten minutes, for each folder that had a slow one. A stall
  // that goes on comes before a longer one that is over.
  std::map<std::string, Longest> recent() const;
  bool is_idle() const { return under_way_.empty(); }
  // Set whenever a wait begins.
  Event begun;

 private:
  Duration age_of(const Begun& wait) const;

  const Clock& clock_;
  TimePoint ticked_;
  std::list<Begun> under_way_;  // the oldest first
  Longest last_write_, last_read_;
  std::map<std::string, Longest> by_folder_;
};

}  // namespace covey
