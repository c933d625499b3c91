#include "features/events/core/pusher.h"

#include <algorithm>

#include "base/core/log.h"

namespace covey {
namespace {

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
    if (clock.now() < breaker_.not_before()) {
      until = std::min(until, breaker_.not_before());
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
  breaker_.probe_now();
  wake();
}

void Pusher::follow_target() {
  TargetRef now = deps_.targets.find(name_);
  const bool idle = under_way_ == 0 && deps_.runtime.clock.now() - last_sent_ > kSinkIdleAfter;
  if (now == target_ && !idle) return;
  if (now != target_) breaker_.probe_now();
  if (sink_) sink_->interrupt();
  sink_.reset();
  target_ = std::move(now);
}

void Pusher::start_sends() {
  while (!stopping_ && deps_.runtime.clock.now() >= breaker_.not_before()) {
    const bool probes = !sink_ || breaker_.is_open();
    if (under_way_ >= (probes ? 1 : sink_->sends_max())) return;
    std::vector<EventTicket> tickets = deps_.take(*target_, probes ? 1 : sink_->batch_max());
    if (tickets.empty()) return;
    if (!sink_) sink_ = deps_.make_sink(*target_);
    last_sent_ = deps_.runtime.clock.now();
    ++under_way_;
    sends_.spawn(send(sink_, std::move(tickets)));
  }
}

Task<void> Pusher::send(std::shared_ptr<EventSink> sink, std::vector<EventTicket> tickets) {
  std::vector<rows::Event> events;
  events.reserve(tickets.size());
  for (EventTicket& one : tickets) events.push_back(std::move(one.handed.event));
  const uint64_t failures = breaker_.failures();
  const std::vector<SendOutcome> outcomes = co_await sink->send(std::move(events));
  CHECK(outcomes.size() == tickets.size());
  const SendOutcome* trouble = nullptr;
  for (size_t i = 0; i < tickets.size(); ++i) {
    const bool works = deps_.sent(name_, tickets[i], outcomes[i]);
    if (!works && !trouble) trouble = &outcomes[i];
    sent_ += outcomes[i].kind == SendOutcome::Kind::kTaken ? 1 : 0;
  }
  // Sends that were under way together count as one try, and an interrupted one as none.
  if (failures == breaker_.failures() && sink == sink_ && !stopping_) {
    if (!trouble) breaker_.worked();
    if (trouble) breaker_.failed(trouble->said);
    if (trouble)
      log_debug("event target {} did not accept any events: {}", name_, breaker_.error());
  }
  --under_way_;
  wake();
}

void Pusher::report(rows::TargetReport& report) const {
  report.set_sent(sent_), report.set_failures(breaker_.failures());
  if (!breaker_.is_open() || !report.error().empty() || report.waiting() + report.refused() == 0)
    return;
  report.set_error(breaker_.error());
  report.set_failing_since_ms(breaker_.failing_since().ms);
}

}  // namespace covey
