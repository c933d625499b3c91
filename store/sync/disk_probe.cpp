#include "store/sync/disk_probe.h"

#include <algorithm>

#include "base/async/disk_waits.h"
#include "base/core/log.h"
#include "base/core/seeded_bug.h"

namespace covey {
namespace {

constexpr Duration kProbePause = std::chrono::seconds(5);
constexpr Duration kAwakeSampledEvery = std::chrono::minutes(10);
// A client that polls a verdict gets a quarter of the disks' time.
constexpr int kRestPerSampleTime = 3;
constexpr Duration kSampleRestMax = std::chrono::seconds(5);

}  // namespace

void DiskProbe::start(Jobs& jobs, Scope& scope) {
  Job job;
  job.name = "disk-probe";
  job.pass = [this](Scope& own) { return pass(own); };
  job.pause = every(kProbePause);
  job.finish = [this] { return finish(); };
  job_ = &jobs.start(scope, std::move(job));
}

Task<void> DiskProbe::finish() {
  job_ = nullptr;
  round_ended_.set();
  co_return;
}

std::string DiskProbe::doubt() const {
  if (!damage_.empty()) return damage_;
  if (scrub_.follows_damage() && !SEEDED_BUG("block-damage-isolated"))
    return "a spot check found disk damage, and the follow-up scrub has not finished yet";
  if (reading_since_ && clock_.now() - *reading_since_ >= kDiskPatience)
    return "a disk has not responded to a spot check for over a minute";
  return metadata_error_;
}

Task<Status> DiskProbe::confirm(TimePoint since, TimePoint deadline) {
  CO_TRY_STATUS(check_measured());  // a sample is unlikely to meet a single truncated file
  const auto is_decided = [&] {
    return job_ == nullptr || scrub_.follows_damage() ||
           (last_round_ && last_round_->began >= since);
  };
  while (!is_decided() && clock_.now() < deadline) {
    round_ended_.reset();
    wants_round_ = true;
    job_->wake();
    (void)co_await round_ended_.wait_until(clock_, deadline);
  }
  if (std::string why = doubt(); !why.empty())
    co_return fail(ErrorCode::kUnavailable, std::move(why));
  if (job_ == nullptr) co_return fail(ErrorCode::kUnavailable, "this node is starting or stopping");
  if (!is_decided()) co_return fail(ErrorCode::kUnavailable, "a disk did not respond in time");
  if (last_round_ && !last_round_->outcome)
    co_return fail(ErrorCode::kUnavailable, last_round_->outcome.error().message);
  co_return Status();
}

// A sample directly follows other accesses, so it neither wakes a disk nor keeps it awake.
bool DiskProbe::is_due(size_t number) {
  Dir& dir = dirs_[number];
  const DirActivity now = segments_.activity(number);
  const DirActivity before = std::exchange(dir.seen, now);
  if (scrub_.follows_damage()) return false;
  const bool is_recent = dir.last_read && clock_.now() - *dir.last_read < kAwakeSampledEvery;
  return now.errors != before.errors || (now.accesses != before.accesses && !is_recent);
}

Task<Status> DiskProbe::pass(Scope& scope) {
  if (wants_round_ && clock_.now() < rests_until_)
    (void)co_await scope.sleep(clock_, rests_until_ - clock_.now());
  if (scope.stop_requested()) co_return Status();
  const TimePoint began = clock_.now();
  const bool is_round = std::exchange(wants_round_, false);
  reading_since_ = began;
  Status all;
  if (is_round && sample_metadata) {
    all = co_await sample_metadata();
    const bool is_damaged = all.is(ErrorCode::kIo) || all.is(ErrorCode::kCorrupt);
    metadata_error_ = is_damaged ? all.error().message : "";
  }
  for (size_t dir = 0; dir < dirs_.size() && !scope.stop_requested(); ++dir) {
    if (!is_due(dir) && (!is_round || scrub_.follows_damage())) continue;
    Status sampled = co_await sample(dir);
    if (all) all = std::move(sampled);
  }
  reading_since_.reset();
  if (!all) wants_round_ = true;
  if (!is_round || scope.stop_requested()) co_return all;
  const TimePoint now = clock_.now();
  rests_until_ = now + std::min(kRestPerSampleTime * (now - began), kSampleRestMax);
  passed_once_ = passed_once_ || all;
  last_round_ = {began, all};
  round_ended_.set();
  co_return all;
}

Task<Status> DiskProbe::sample(size_t dir) {
  CO_TRY(const SegmentSampler::Sample sample, co_await segments_.sampler().sample(dir));
  if (sample.damage.empty() && sample.good_blocks > 0) dirs_[dir].last_read = clock_.now();
  if (!sample.damage.empty()) {
    ++findings_;
    damage_ = sample.damage;
    log_error("a spot check of {} found damage: {}", segments_.dirs()[dir], damage_);
    (void)co_await segments_.watch().look_at_changes();
    // No block of a failed or missing directory counts, so the other disks need no scrub.
    if (segments_.watch().is_usable(segments_.dirs()[dir])) scrub_.start_after_damage();
    damage_.clear();
  }
  dirs_[dir].seen = segments_.activity(dir);
  co_return Status();
}

}  // namespace covey
