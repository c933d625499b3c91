// UpkeepApi: what the background jobs of this node do.
#include "admin/reply.h"
#include "admin/upkeep_api.h"

namespace covey {

Json job_json(const Jobs::View& job) {
  Json json;
  json["name"] = job.name;
  json["running"] = job.running, json["paused"] = job.progress.paused;
  json["doing"] = job.progress.doing;
  json["done_bytes"] = job.progress.done, json["total_bytes"] = job.progress.total;
  json["bytes_per_second"] = job.progress.bytes_per_second;
  json["pause_ms"] = ms_of(job.pause);
  json["passes"] = job.passes, json["failures"] = job.failures;
  json["began_ms"] = job.began.ms, json["ended_ms"] = job.ended.ms;
  json["took_ms"] = ms_of(job.took);
  json["error"] = job.error;
  return json;
}

Task<HttpResponse> UpkeepApi::jobs() {
  Json json;
  json["now_ms"] = clock_.wall_now().ms;
  json["jobs"] = Json::array();
  for (const Jobs::View& job : sources_.jobs.list()) json["jobs"].push_back(job_json(job));
  co_return reply(200, json);
}

void UpkeepApi::tell_jobs(MetricText& out) const {
  const std::vector<Jobs::View> jobs = sources_.jobs.list();
  auto series = [&](std::string_view name, std::string_view help, auto value) {
    out.family(name, help);
    for (const Jobs::View& job : jobs) out.line({{"name", job.name}}, value(job));
  };
  using View = Jobs::View;
  series("covey_job_running", "1: the background job is at work.",
         [](const View& job) { return job.running; });
  series("covey_job_paused", "1: an operator paused it.",
         [](const View& job) { return job.progress.paused; });
  series("covey_job_failing", "1: its last pass failed; covey status --jobs says why.",
         [](const View& job) { return !job.error.empty(); });
  series("covey_job_passes_total", "Passes that have ended.",
         [](const View& job) { return job.passes; });
  series("covey_job_failures_total", "Passes that failed.",
         [](const View& job) { return job.failures; });
  series("covey_job_ended_timestamp_seconds", "When the last pass ended; 0: none has.",
         [](const View& job) { return static_cast<double>(job.ended.ms) / 1000; });
  series("covey_job_done_bytes", "Bytes that the current pass has done.",
         [](const View& job) { return job.progress.done; });
  series("covey_job_size_bytes", "Bytes that the current pass has to do in total; 0: not known.",
         [](const View& job) { return job.progress.total; });
}

}  // namespace covey
