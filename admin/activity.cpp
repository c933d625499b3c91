#include "admin/activity.h"

#include "admin/upkeep_api.h"

namespace covey {

// Many jobs run for a moment every few seconds: that is no news.
static bool is_busy(const Jobs::View& job) {
  return !job.error.empty() || job.progress.paused || (job.running && job.progress.total > 0);
}

Activity::Activity(AdminRegistry& admin, const Clock& clock, Sources sources)
    : clock_(clock), started_(clock.now()), sources_(sources) {
  admin.questions[kActivityAsked] = [this](const std::string& rest) {
    return peer_answer("", api::write_json(now(rest == kWithRestingJobs)));
  };
}

void Activity::sample() {
  if (requests_) hour_.sample(LastHour::totals_of(*requests_), clock_.wall_now());
}

api::Activity Activity::now(bool all_jobs) {
  sample();
  api::Activity own{.uptime_ms = ms_of(clock_.now() - started_), .console_port = console_port_};
  for (const DiskWatch::One& disk : sources_.disks.disks())
    own.disks.push_back({disk.folders.front(), disk.slow ? "slow" : "fast", disk.space.total_bytes,
                         disk.space.free_bytes});
  own.hour = hour_.until(clock_.wall_now());
  for (const Jobs::View& job : sources_.jobs.list())
    if (all_jobs || is_busy(job)) own.jobs.push_back(to_api(job));
  for (const RecentErrors::Group& one : sources_.errors.list(clock_.now()))
    own.errors.push_back(
        {one.error, one.user, one.action, one.bucket, one.key, one.reason, one.count});
  return own;
}

}  // namespace covey
