// DiskBudget: divides the time of a node's disks between clients and background work
// (docs/internals/adr/0035-background-work.md). Jobs use it through a WorkBudget. Loop thread only.
#pragma once

#include <array>
#include <cstdint>

#include "base/async/clock.h"

namespace covey {

enum class Work : uint8_t {
  // Urgent: it restores copies or frees space.
  kRows,
  kBlocks,
  kCompaction,
  // Routine.
  kScrub,
  kErasure,
  kLifecycle,
  kRewrap,
  kMetadata,
};

// After a client's request to any node.
inline constexpr Duration kClientsActiveFor = std::chrono::seconds(5);

class DiskBudget {
 public:
  void note_client(TimePoint now) { clients_until_ = now + kClientsActiveFor; }
  bool has_clients(TimePoint now) const { return now < clients_until_; }

  // Records a step, and returns the rest that keeps this work within its share.
  Duration charge(Work work, Duration worked, TimePoint now);

 private:
  TimePoint clients_until_;
  std::array<TimePoint, static_cast<size_t>(Work::kMetadata) + 1> active_until_{};
};

}  // namespace covey
