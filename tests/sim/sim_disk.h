// SimDisk: base/async/disk.h in memory, with its crash model and faults on demand.
//
// A write is seen by reads at once and counts as durable after a sync that started later. crash()
// chooses, for every 512-byte sector written since, one of the versions it has had, and drops or
// keeps every directory change that no sync_dir covered. Folders themselves are durable at once.
// After a crash all open files are dead: operations fail with kIo and change nothing, those under
// way too. Open them again.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/async/disk.h"
#include "tests/sim/sim_files.h"
#include "tests/sim/sim_loop.h"
#include "tests/sim/sim_rng.h"

namespace covey {

struct SimDiskFaults {
  Duration latency_min{0};  // of every operation, uniform
  Duration latency_max{0};
  Duration sync_latency{0};  // on top, for sync, write_sync and sync_dir
  TimePoint stalls_until;    // no operation ends before
  uint32_t fail_reads = 0;   // the next n fail with kIo
  uint32_t fail_writes = 0;  // the next n fail with kIo; a part may have been written
  // The next n fail with kIo. As in Linux, what they covered is still read, but no later sync makes
  // it durable; only writing it again does ("Can applications recover from fsync failures?",
  // ATC'20).
  uint32_t fail_syncs = 0;
  uint32_t tear_writes = 0;       // the next n report success but leave some sectors unwritten
  uint32_t misdirect_writes = 0;  // the next n report success but go somewhere else in the file
  std::string misdirect_below;    // only files whose path begins so
  std::string dead_below;  // files whose path begins so fail all reads and writes; empty: none
  std::string unopenable_below;          // likewise: they cannot be opened
  std::string read_only_below;           // likewise: they cannot be opened for writing
  TimePoint no_descriptors_until;        // open, list and sync_dir fail with kOverloaded
  uint64_t capacity_bytes = UINT64_MAX;  // sum of file sizes; beyond it kNoSpace
};

class SimDisk : public Disk, public SimFiles {
 public:
  SimDisk(SimLoop& loop, SimRng rng) : loop_(loop), rng_(rng) {}

  SimDiskFaults faults;

  // Power loss, now.
  void crash() { crash(rng_); }
  void crash(Rng& rng);
  // Power loss that loses everything unsynced: the harshest case of the model.
  void crash_dropping_all();
  // The process is killed: what it wrote is still there, though not durable.
  void halt() { crash_countdown_ = UINT64_MAX, ++crashes_; }
  // Another disk takes its place, an empty one.
  void wipe();
  // Power loss when `writes` more write or sync operations have started; UINT64_MAX: never.
  void crash_after(uint64_t writes) { crash_countdown_ = writes; }
  // Called when crash_after() has come true.
  std::function<void()> on_power_loss;
  uint64_t crashes() const { return crashes_; }
  // The disk is as it was then, all of it durable. A crash for whoever runs on it.
  void restore(const Image& image);
  uint64_t writes_started() const { return writes_started_; }
  uint64_t syncs_done() const { return syncs_done_; }
  uint64_t misdirected() const { return misdirected_; }
  uint64_t reads() const { return reads_; }
  uint64_t bytes_read() const { return bytes_read_; }

  Task<Result<std::unique_ptr<File>>> open(std::string path, Open mode) override;
  Task<Status> rename(std::string from, std::string to) override;
  Task<Status> remove(std::string path) override;
  Task<Status> make_dir(std::string path) override;
  Task<Status> sync_dir(std::string path) override;
  Task<Result<std::vector<std::string>>> list(std::string path) override;
  Task<Result<DiskSpace>> space(std::string path) override;

 private:
  friend class SimFile;
  bool is_dead(const std::string& path) const {
    return !faults.dead_below.empty() && path.starts_with(faults.dead_below);
  }
  void crash_with(Rng* rng);
  // Counts an operation towards crash_after.
  void count_write();
  bool alive(uint64_t epoch) const { return epoch == crashes_; }
  // Waits for the operation's latency. False: the machine went down meanwhile.
  Task<bool> delay(bool sync);
  Status write_inode(const std::string& path, SimInode& inode, uint64_t offset,
                     const std::string& bytes);

  SimLoop& loop_;
  SimRng rng_;
  uint64_t crashes_ = 0;
  uint64_t crash_countdown_ = UINT64_MAX;
  uint64_t write_number_ = 0;
  uint64_t writes_started_ = 0;
  uint64_t syncs_done_ = 0;
  uint64_t misdirected_ = 0;
  uint64_t reads_ = 0, bytes_read_ = 0;
};

}  // namespace covey
