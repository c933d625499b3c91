#include "base/async/jobs.h"

#include "base/async/beat.h"
#include "base/core/log.h"

namespace covey {

std::function<Duration()> every(Duration pause) {
  return [pause] { return pause; };
}

Jobs::Running& Jobs::start(Scope& scope, Job job) {
  all_.push_back(std::make_unique<Running>());
  Running& running = *all_.back();
  running.view_.name = job.name;
  running.job_ = std::move(job);
  scope.spawn(wake_at_stop(scope, running));
  scope.spawn(run(scope, running));
  return running;
}

std::vector<Jobs::View> Jobs::list() const {
  std::vector<View> views;
  for (const auto& one : all_) {
    views.push_back(one->view_);
    if (one->job_.progress) views.back().progress = one->job_.progress();
  }
  return views;
}

Task<void> Jobs::wake_at_stop(Scope& scope, Running& running) {
  bool more = true;
  while (more) more = co_await scope.sleep(clock_, std::chrono::hours(24));
  running.wake();
}

Task<void> Jobs::run(Scope& scope, Running& running) {
  const Job& job = running.job_;
  if (job.first_after > Duration::zero()) co_await wait(running, job.first_after);
  while (!scope.stop_requested()) {
    running.woken_.reset();
    if (!job.due || job.due()) co_await pass(scope, running);
    running.view_.pause = job.pause();
    const TimePoint now = clock_.now();
    co_await wait(running, on_beat(now, running.view_.pause) - now);
  }
  if (job.finish) co_await job.finish();
}

Task<void> Jobs::wait(Running& running, Duration pause) {
  (void)co_await running.woken_.wait_until(clock_, clock_.after(pause));
}

Task<void> Jobs::pass(Scope& scope, Running& running) {
  View& view = running.view_;
  const TimePoint began = clock_.now();
  view.running = true, view.began = clock_.wall_now();
  Status done = co_await running.job_.pass(scope);
  view.running = false, view.ended = clock_.wall_now();
  view.took = clock_.now() - began;
  ++view.passes;
  view.error = done ? std::string() : done.error().message;
  if (done || scope.stop_requested()) co_return;
  ++view.failures;
  if (running.job_.warns)
    log_warn("{}: {}", view.name, to_string(done.error()));
  else
    log_debug("{}: {}", view.name, to_string(done.error()));
}

}  // namespace covey
