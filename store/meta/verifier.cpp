#include "store/meta/verifier.h"

#include <algorithm>
#include <utility>

namespace covey {
namespace {

constexpr Duration kVerifierTick = std::chrono::seconds(1);
// A pass takes at most this part of its interval, as far as the fastest pace allows.
constexpr double kPartOfInterval = 0.5;

}  // namespace

Verifier::Verifier(Runtime runtime, Kv& kv, VerifierSettings settings)
    : runtime_(runtime),
      kv_(kv),
      settings_(std::move(settings)),
      next_(runtime.clock.after(settings_.interval)),
      verified_(settings_.verified) {}

bool Verifier::due() const { return asked_ || runtime_.clock.now() >= next_; }

// Bytes per second.
Task<uint64_t> Verifier::pace() {
  if (asked_) co_return settings_.bytes_per_second_max;
  if (settings_.file.empty()) co_return settings_.bytes_per_second;
  auto file = co_await runtime_.disk.open(settings_.file, Disk::Open::kRead);
  uint64_t bytes = file ? (*file)->size() : 0;
  double within = std::chrono::duration<double>(settings_.interval).count() * kPartOfInterval;
  auto wanted = static_cast<uint64_t>(static_cast<double>(bytes) / std::max(within, 1.0));
  co_return std::clamp(wanted, settings_.bytes_per_second, settings_.bytes_per_second_max);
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
  bytes_per_second_ = co_await pace();
  asked_ = false;
  last_ = co_await kv_.verify(bytes_per_second_);
  next_ = last_.is(ErrorCode::kOverloaded) ? runtime_.clock.after(settings_.retry)
                                           : begun + settings_.interval;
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
