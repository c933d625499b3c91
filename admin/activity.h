// Activity: what this node is busy with: its disks, its jobs and the requests of the last hour.
// /v1/activity collects it from all nodes.
#pragma once

#include "admin/last_hour.h"
#include "admin/registry.h"
#include "base/async/jobs.h"
#include "box/disk_watch.h"
#include "logs/recent_errors.h"

namespace covey {

// How other nodes ask for it. kWithRestingJobs may follow.
inline constexpr const char* kActivityAsked = "activity";
inline constexpr const char* kWithRestingJobs = " all";

class Activity {
 public:
  struct Sources {
    const Jobs& jobs;
    const RecentErrors& errors;
    const DiskWatch& disks;
  };
  // Everything outlives it.
  Activity(AdminRegistry& admin, const Clock& clock, Sources sources);

  // This node serves S3 now. `console_port` 0: it has no console.
  void serve(const RequestCounters& requests, uint16_t console_port) {
    requests_ = &requests, console_port_ = console_port;
  }
  // Call it every few seconds.
  void sample();

 private:
  api::Activity now(bool all_jobs);

  const Clock& clock_;
  const TimePoint started_;
  Sources sources_;
  const RequestCounters* requests_ = nullptr;
  uint16_t console_port_ = 0;
  LastHour hour_;
};

}  // namespace covey
