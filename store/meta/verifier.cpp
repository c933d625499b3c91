#include "store/meta/verifier.h"

#include <algorithm>
#include <utility>

namespace covey {
namespace {

constexpr Duration kVerifierTick = std::chrono::seconds(1);
// A pass takes at most this part of its interval, as far as the fastest pace allows.
constexpr double kPartOfInterval = 0.5;
// About 10 TB a year, a tenth of what the scrub may read.
constexpr uint64_t kCheckedBytesPerHour = kGiB, kCheckHoursMax = 24;

}  // namespace

Duration check_interval_for(uint64_t file_bytes) {
  return std::chrono::hours(
      std::clamp<uint64_t>(file_bytes / kCheckedBytesPerHour, 1, kCheckHoursMax));
}

Verifier::Verifier(Runtime runtime, Kv& kv, VerifierSettings settings)
    : runtime_(runtime),
      kv_(kv),
      settings_(std::move(settings)),
      next_(runtime.clock.after(interval(0))),
      verified_(settings_.verified) {}

bool Verifier::due() const { return asked_ || runtime_.clock.now() >= next_; }

Task<uint64_t> Verifier::file_bytes() {
  if (settings_.file.empty()) co_return 0;
  auto file = co_await runtime_.disk.open(settings_.file, Disk::Open::kRead);
  co_return file ? (*file)->size() : 0;
}

Duration Verifier::interval(uint64_t file_bytes) const {
  return settings_.interval > Duration(0) ? settings_.interval : check_interval_for(file_bytes);
}

// Bytes per second.
uint64_t Verifier::pace(uint64_t file_bytes) const {
  if (asked_) return settings_.bytes_per_second_max;
  double within = std::chrono::duration<double>(interval(file_bytes)).count() * kPartOfInterval;
  auto wanted = static_cast<uint64_t>(static_cast<double>(file_bytes) / std::max(within, 1.0));
  return std::clamp(wanted, settings_.bytes_per_second, settings_.bytes_per_second_max);
}

Task<Status> Verifier::pass() {
  if (running_) {
    while (running_) {
      ended_.reset();
      co_await ended_.wait();
    }
    co_return last_;
  }
  running_ = true;
  const TimePoint begun = runtime_.clock.now();
  const WallTime begun_at = runtime_.clock.wall_now();
  const uint64_t bytes = co_await file_bytes();
  bytes_per_second_ = pace(bytes);
  asked_ = false;
  last_ = co_await kv_.verify(bytes_per_second_);
  next_ = last_.is(ErrorCode::kOverloaded) ? runtime_.clock.after(settings_.retry)
                                           : begun + interval(bytes);
  if (last_) {
    ++passes_;
    verified_ = begun_at;
    took_ = runtime_.clock.now() - begun;
    settings_.passed();
  }
  running_ = false;
  Status done = last_;
  ended_.set();
  co_return done;
}

Job Verifier::job() {
  Job job;
  job.name = "metadata-check";
  job.pass = [this](Scope&) { return pass(); };
  job.pause = every(kVerifierTick);
  job.due = [this] { return due() && !running_; };
  job.progress = [this] {
    JobProgress progress;
    if (running_) progress.doing = "verifying all metadata";
    if (running_) progress.bytes_per_second = bytes_per_second_;
    return progress;
  };
  job.warns = true;
  return job;
}

Verifier::Progress Verifier::progress() const {
  Progress progress;
  progress.running = running_ || asked_;
  progress.passes = passes_;
  progress.verified = verified_;
  progress.took = took_;
  if (!last_) progress.trouble = last_.error().message;
  return progress;
}

}  // namespace covey
