// ObjectLog: who read, wrote, copied or deleted which object, for `covey who`. It is on by default,
// so it spares the disk: it writes the records of a minute together, compressed, and repeated reads
// as one line. Reads and changes have separate archives, so that many reads do not push out the
// record of a deletion.
//
// Loop thread only; its files are read and written on a thread of its own.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>

#include "base/async/jobs.h"
#include "base/os/uv_pool.h"
#include "logs/log_archive.h"
#include "s3gw/ops/request_record.h"

namespace covey {

struct ObjectQuestion {
  std::string bucket, key;
  bool below = false;  // all keys with this prefix
  size_t most = 100;   // the most records to return
};

class ObjectLog {
 public:
  // Its files lie in `folder`. The clock outlives it.
  ObjectLog(const std::string& folder, Clock& clock);

  void switch_on(bool on) { on_ = on; }
  // Whether a record has to be made of this request. Only the record shows whether the request was
  // about an object. A form upload that succeeded may be answered with 303.
  bool wants(const RequestOutcome& outcome) const {
    return on_ && (outcome.status < 300 || (outcome.writes && outcome.status == 303));
  }
  // Keeps the record if an object was read, written, copied or deleted.
  void add(const RequestRecord& record);

  Job job();
  // Writes all records that wait, before the process ends.
  Task<void> finish();
  // {"on": true, "records": [...], "more": false, "reads_since_ms": N, "changes_since_ms": N,
  // "dropped": N}: the records that match, in their order, including those that are not written
  // yet.
  Task<std::string> find(ObjectQuestion question);

  uint64_t dropped() const { return archives_->lost; }  // lines, since the start

 private:
  struct Archives {
    explicit Archives(const std::string& folder)
        : changes(folder, "changes"), reads(folder, "reads") {}
    LogArchive changes, reads;  // of the pool's thread
    std::atomic<uint64_t> lost = 0;
  };
  struct Reads {
    WallTime first, last;
    uint64_t times = 0;
  };
  struct Batch {
    std::string changes;
    uint64_t changed = 0;                          // its lines
    std::unordered_map<std::string, Reads> reads;  // by what their lines say
    size_t bytes = 0;
    WallTime last;  // of its records: by the clock that the other nodes correct
  };
  static std::string lines_of(const std::unordered_map<std::string, Reads>& reads);
  static Status write(Archives& to, const Batch& batch);
  Task<Status> write_out();
  // Removes expired files when that is due, then writes the records that wait.
  Task<Status> pass();

  Clock& clock_;
  UvPool pool_{"object-log", 1};
  const std::shared_ptr<Archives> archives_;
  bool on_ = true;
  Batch waiting_;
  TimePoint next_;  // when it is written
  TimePoint next_expiry_ = clock_.now();
};

}  // namespace covey
