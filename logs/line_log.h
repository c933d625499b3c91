// LineLog: lines on their way to a log's file or to standard error. A thread of its own writes
// them, so that no request waits for a disk. What comes faster than it can be written is dropped
// and counted, and the log says so: {"time": ..., "dropped_lines": 12}.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <thread>

#include "base/async/clock.h"
#include "base/core/result.h"

namespace covey {

// Where lines go. A file that would grow beyond its limit is put aside first, as PATH.1; the one
// before it becomes PATH.2, and so on.
struct LinePlace {
  std::string path;  // empty: standard error
  uint64_t file_bytes_max = 64 << 20;
  uint64_t old_files_max = 4;  // kept beside the current one
};

class LineLog {
 public:
  // `what` it is, for messages: "access log". `clock` outlives it; its thread reads the wall clock.
  LineLog(std::string what, LinePlace place, const Clock& clock);
  // Writes what waits.
  ~LineLog();

  // Without a line break; never waits. Any thread.
  void add(const std::string& line);
  // From the next line on. The file is opened anew also when the place is the same: another program
  // may have moved it away.
  void use(LinePlace place);
  // Lines that were not written, since the start.
  uint64_t dropped() const;

 private:
  struct Batch {
    std::string text;
    uint64_t lines = 0;
    uint64_t dropped = 0;  // before it, as its text says
  };
  void run();
  void write(Batch batch);
  Status append(const std::string& text);
  Status open();
  void put_aside();
  void close();

  const std::string what_;
  const Clock& clock_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  // guarded by mutex_
  LinePlace next_place_;
  Batch waiting_;
  uint64_t dropped_ = 0, untold_ = 0;
  bool moved_ = false, stopping_ = false;
  // the thread's own
  LinePlace place_;
  int fd_ = -1;
  uint64_t size_ = 0;
  bool failing_ = false;  // the last write failed: said once
  std::thread thread_;
};

}  // namespace covey
