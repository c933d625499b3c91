// UpkeepApi: what the background jobs of this node do.
#include "admin/upkeep_api.h"

namespace covey {

api::Job to_api(const Jobs::View& job) {
  return {.name = job.name,
          .running = job.running,
          .paused = job.progress.paused,
          .doing = job.progress.doing,
          .done_bytes = job.progress.done,
          .total_bytes = job.progress.total,
          .bytes_per_second = job.progress.bytes_per_second,
          .pause_ms = ms_of(job.pause),
          .passes = job.passes,
          .failures = job.failures,
          .began_ms = job.began.ms,
          .ended_ms = job.ended.ms,
          .took_ms = ms_of(job.took),
          .error = job.error};
}

api::JobList UpkeepApi::jobs() const {
  api::JobList all{.now_ms = clock_.wall_now().ms};
  for (const Jobs::View& job : sources_.jobs.list()) all.jobs.push_back(to_api(job));
  return all;
}

void UpkeepApi::tell_jobs(MetricText& out) const {
  const std::vector<Jobs::View> jobs = sources_.jobs.list();
  auto series = [&](std::string_view name, std::string_view help, auto value) {
    out.family(name, help);
    for (const Jobs::View& job : jobs) out.line({{"name", job.name}}, value(job));
  };
  using View = Jobs::View;
  series("covey_job_running", "1 if the background job is running.",
         [](const View& job) { return job.running; });
  series("covey_job_paused", "1 if an operator has paused the job.",
         [](const View& job) { return job.progress.paused; });
  series("covey_job_failing",
         "1 if the last pass of the job failed; covey status --jobs shows the error.",
         [](const View& job) { return !job.error.empty(); });
  series("covey_job_passes_total", "Number of finished passes.",
         [](const View& job) { return job.passes; });
  series("covey_job_failures_total", "Number of failed passes.",
         [](const View& job) { return job.failures; });
  series("covey_job_ended_timestamp_seconds",
         "Time when the last pass finished, or 0 if none has finished.",
         [](const View& job) { return static_cast<double>(job.ended.ms) / 1000; });
  series("covey_job_done_bytes", "Bytes processed in the current pass.",
         [](const View& job) { return job.progress.done; });
  series("covey_job_size_bytes", "Total bytes to process in the current pass, or 0 if unknown.",
         [](const View& job) { return job.progress.total; });
}

}  // namespace covey
