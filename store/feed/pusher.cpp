#include "store/feed/pusher.h"

#include <algorithm>

#include "base/core/log.h"

namespace covey {
namespace {

constexpr Duration kProbePauseMin = std::chrono::milliseconds(250);
constexpr Duration kProbePauseMax = std::chrono::seconds(30);
constexpr Duration kLookAtTargetEvery = std::chrono::seconds(1);
// Then its connections and threads go.
constexpr Duration kSinkIdleAfter = std::chrono::minutes(5);

}  // namespace

Task<void> Pusher::run() {
  Clock& clock = deps_.runtime.clock;
  while (!stopping_) {
    woken_.reset();
    follow_target();
    TimePoint until = clock.after(kLookAtTargetEvery);
    if (clock.now() < not_before_) {
      until = std::min(until, not_before_);
    } else if (target_ && target_->kind() != rows::TargetRow::QUEUE) {
      start_sends();
    }
    co_await woken_.wait_until(clock, until);
    co_await deps_.runtime.loop.yield();  // who woke it may be in the middle of something
  }
  co_await sends_.join();
  sink_.reset();
}

void Pusher::stop() {
  stopping_ = true;
  if (sink_) sink_->interrupt();
  wake();
}

void Pusher::retry() {
  not_before_ = TimePoint();
  wake();
}

void Pusher::follow_target() {
  TargetRef now = deps_.targets.find(name_);
  const bool idle = under_way_ == 0 && deps_.runtime.clock.now() - last_sent_ > kSinkIdleAfter;
  if (now == target_ && !idle) return;
  if (now != target_) not_before_ = TimePoint();
  if (sink_) sink_->interrupt();
  sink_.reset();
  target_ = std::move(now);
}

void Pusher::start_sends() {
  while (!stopping_ && deps_.runtime.clock.now() >= not_before_) {
    const bool probes = !sink_ || failures_in_a_row_ > 0;
    if (under_way_ >= (probes ? 1 : sink_->sends_max())) return;
    std::vector<Ticket> tickets = deps_.take(*target_, probes ? 1 : sink_->batch_max());
    if (tickets.empty()) return;
    if (!sink_) sink_ = deps_.make_sink(*target_);
    last_sent_ = deps_.runtime.clock.now();
    ++under_way_;
    sends_.spawn(send(sink_, std::move(tickets)));
  }
}

Task<void> Pusher::send(std::shared_ptr<EventSink> sink, std::vector<Ticket> tickets) {
  std::vector<rows::Event> events;
  events.reserve(tickets.size());
  for (Ticket& one : tickets) events.push_back(std::move(one.handed.event));
  const uint64_t failures = failures_;
  const std::vector<SendOutcome> outcomes = co_await sink->send(std::move(events));
  CHECK(outcomes.size() == tickets.size());
  const SendOutcome* trouble = nullptr;
  for (size_t i = 0; i < tickets.size(); ++i) {
    const bool works = deps_.sent(name_, tickets[i], outcomes[i]);
    if (!works && !trouble) trouble = &outcomes[i];
    sent_ += outcomes[i].kind == SendOutcome::Kind::kTaken ? 1 : 0;
  }
  // Sends that were under way together count as one try, and an interrupted one as none.
  if (failures == failures_ && sink == sink_ && !stopping_) {
    if (trouble) failed(trouble->said);
    if (!trouble) failures_in_a_row_ = 0, error_.clear();
  }
  --under_way_;
  wake();
}

void Pusher::failed(const std::string& why) {
  if (failures_in_a_row_ == 0) failing_since_ = deps_.runtime.clock.wall_now();
  const auto doublings = std::min<uint32_t>(failures_in_a_row_, 16);
  const Duration pause = std::min<Duration>(kProbePauseMin * (1 << doublings), kProbePauseMax);
  // The nodes of a cluster do not all come back at the same moment.
  const auto early = deps_.runtime.rng.below(static_cast<uint64_t>(pause.count() / 4));
  not_before_ = deps_.runtime.clock.after(pause - Duration(static_cast<int64_t>(early)));
  ++failures_in_a_row_, ++failures_;
  error_ = why.empty() ? "no answer" : why;
  log_debug("the event target {} took nothing: {}", name_, error_);
}

void Pusher::report(rows::TargetReport& report) const {
  report.set_sent(sent_), report.set_failures(failures_);
  if (error_.empty() || !report.error().empty() || report.waiting() + report.refused() == 0) return;
  report.set_error(error_);
  report.set_failing_since_ms(failing_since_.ms);
}

}  // namespace covey
