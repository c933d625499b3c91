// Activity: what this node is busy with: its disks, its jobs and the requests of the last hour.
// /v1/activity collects it from all nodes.
#pragma once

#include <functional>
#include <string>

#include "admin/last_hour.h"
#include "base/async/jobs.h"
#include "logs/recent_errors.h"

namespace covey {

class Activity {
 public:
  struct Sources {
    const Jobs& jobs;
    const RecentErrors& errors;
    std::function<Json()> disks;             // [{"folder", "size_bytes", "free_bytes"}]
    std::function<uint16_t()> console_port;  // 0: this node has no console
  };
  // Everything outlives it.
  Activity(const Clock& clock, Sources sources)
      : clock_(clock), started_(clock.now()), sources_(std::move(sources)) {}

  // This node serves S3 now.
  void serve(const RequestCounters& requests) { requests_ = &requests; }
  // Call it every few seconds.
  void sample();
  // One JSON object. It leaves out the jobs that rest, unless `all_jobs`.
  std::string text(bool all_jobs);

 private:
  const Clock& clock_;
  const TimePoint started_;
  Sources sources_;
  const RequestCounters* requests_ = nullptr;
  LastHour hour_;
};

}  // namespace covey
