// Scrub: reads and verifies every block of this node in the order of the disk, and then lets each
// partition catch up with its other replicas. A pass reads in one burst, or in one a day if its
// hours end first, so that a hard disk can sleep in between. Bad blocks are set aside and fetched
// again (RepairQueue::add). The position is durable, so the scrub continues there after a restart.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "base/async/day_hours.h"
#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "base/async/work_budget.h"
#include "gossip/ring/topology.h"
#include "store/block/block_service.h"
#include "store/sync/block_repair.h"
#include "store/sync/scrub_reader.h"

namespace covey {

struct ScrubSettings {
  Duration interval{0};  // from the start of a pass to that of the next; 0: scrub_interval_for()
  std::function<DayHours()> hours = [] { return DayHours(); };  // in which it may read
  PlaceOrder::Limits range_limits = kScrubRangeLimits;
};

// The default interval for a node whose fullest disk holds so many bytes.
Duration scrub_interval_for(uint64_t disk_bytes);

class Scrub {
 public:
  // Everything outlives it.
  Scrub(Runtime runtime, Kv& kv, const Topology& topology, BlockService& blocks,
        BlockRepair& repair, ScrubSettings settings);

  // Reads the stored position. Errors: kCorrupt, kIo.
  Status open();
  Job job();

  // Begins a pass from the start, at once and whatever the hours; also ends a pause.
  void start();
  // Begins a pass from the start because a disk is damaged, whatever the hours. It respects a
  // pause.
  void start_after_damage();
  // Such a pass has not ended yet, so damaged blocks may still count as present.
  bool follows_damage() const { return state_.after_damage; }
  // A pause lasts until start() or pause(false), even across restarts.
  void pause(bool paused);

  struct Progress {
    bool running = false, paused = false;
    uint64_t passes = 0;                             // completed, ever
    uint64_t checked_blocks = 0, checked_bytes = 0;  // in this pass
    uint64_t total_bytes = 0;                        // to check, about
    uint64_t bad_blocks = 0;                         // found in this pass, or the last one
    WallTime started, finished;                      // of this pass, of the last; 0: never
    Duration interval{0};
  };
  Progress progress() const;

  // The hours of an interval are too few to read all blocks.
  struct Shortfall {
    uint64_t bytes = 0;              // to read
    Duration needed{0}, allowed{0};  // for reading, in each interval
    Duration interval{0};
  };
  // By the speed that was measured since the start; before that, by the highest speed.
  std::optional<Shortfall> shortfall() const;

 private:
  struct State {                                          // durable
    bool paused = false, running = false, asked = false;  // asked: by start()
    bool after_damage = false;
    uint64_t passes = 0, checked_blocks = 0, checked_bytes = 0, bad_blocks = 0;
    int64_t started_ms = 0, finished_ms = 0;
    IndexCursor at;                   // everything before it is verified and has caught up
    std::optional<ScrubRange> range;  // being read; it begins there
  };

  static Result<State> decode(const std::string& value);
  Status load_range();
  void update_interval();
  bool due() const;
  bool may_read() const;
  void begin(bool asked);
  void keep();
  Task<Status> pass(Scope& scope);
  double bytes_per_second() const;
  Task<void> check_files();
  Task<void> read_some(Scope& scope, WorkBudget& budget);
  Task<void> leave_range(const Scope& scope);
  Task<bool> tidy(PartitionId home);

  Runtime runtime_;
  Kv& kv_;
  const Topology& topology_;
  BlockService& blocks_;
  BlockRepair& repair_;
  ScrubSettings settings_;
  State state_;
  std::unique_ptr<ScrubReader> reader_;  // of the range; it lasts through pauses
  uint64_t reader_begun_ = 0;            // begun_ when it was created
  bool may_use_disk_ = true;             // for sorting; false after an error in this pass
  Duration interval_{0};
  TimePoint interval_until_;
  int tidy_turns_ = 0;  // of the partition under way
  uint64_t begun_ = 0;  // counts begin(): what was under way before ends itself
  TimePoint kept_;
  uint64_t read_bytes_ = 0;  // since the start
  Duration read_for_{0};     // for these, with the rests
};

}  // namespace covey
