#include "admin/activity.h"

#include "admin/upkeep_api.h"

namespace covey {

// Many jobs run for a moment every few seconds: that is no news.
static bool is_busy(const Jobs::View& job) {
  return !job.error.empty() || job.progress.paused || (job.running && job.progress.total > 0);
}

void Activity::sample() {
  if (requests_) hour_.sample(LastHour::totals_of(*requests_), clock_.wall_now());
}

std::string Activity::text(bool all_jobs) {
  sample();
  Json json;
  json["uptime_ms"] = ms_of(clock_.now() - started_);
  json["console_port"] = sources_.console_port();
  json["disks"] = sources_.disks();
  json["hour"] = hour_.json(clock_.wall_now());
  json["jobs"] = Json::array();
  for (const Jobs::View& job : sources_.jobs.list())
    if (all_jobs || is_busy(job)) json["jobs"].push_back(job_json(job));
  json["errors"] = Json::array();
  for (const RecentErrors::Group& group : sources_.errors.list(clock_.now()))
    json["errors"].push_back({{"error", group.error},
                              {"user", group.user},
                              {"action", group.action},
                              {"bucket", group.bucket},
                              {"key", group.key},
                              {"reason", group.reason},
                              {"count", group.count}});
  return dump(json);
}

}  // namespace covey
