// Pusher: sends the events of all event streams on this node to one target. While the target is in
// trouble the breaker is open: single events probe it, with growing pauses.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/async/runtime.h"
#include "features/events/core/breaker.h"
#include "features/events/core/outbox.h"

namespace covey {

// An event that an outbox has handed out.
struct EventTicket {
  StreamName stream;
  Outbox::Handed handed;
};

class Pusher {
 public:
  struct Deps {
    Runtime runtime;
    const EventTargets& targets;
    SinkMaker make_sink;
    std::function<std::vector<EventTicket>(const rows::TargetRow& target, size_t most)> take;
    // As Outbox::sent.
    std::function<bool(const std::string& target, const EventTicket& ticket, const SendOutcome&)>
        sent;
  };
  // Everything in `deps` outlives it.
  Pusher(const Deps& deps, std::string target)
      : deps_(deps), name_(std::move(target)), breaker_(deps.runtime) {}

  // Completes after stop(), when nothing is under way.
  Task<void> run();
  void stop();
  // There may be events to take.
  void wake() { woken_.set(); }
  // The next probe need not wait.
  void retry();
  void report(rows::TargetReport& report) const;

 private:
  void follow_target();
  void start_sends();
  Task<void> send(std::shared_ptr<EventSink> sink, std::vector<EventTicket> tickets);

  const Deps& deps_;
  const std::string name_;
  TargetRef target_;
  std::shared_ptr<EventSink> sink_;  // null: nothing was sent for a while
  Scope sends_;
  size_t under_way_ = 0;
  Event woken_;
  bool stopping_ = false;
  TimePoint last_sent_;
  Breaker breaker_;
  uint64_t sent_ = 0;
};

}  // namespace covey
