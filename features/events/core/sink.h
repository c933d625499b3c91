// EventSink: the connection of one node to one target. features/events/targets has one kind for
// each protocol, and the simulation has its own.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "proto/events.pb.h"

namespace covey {

// What became of one event.
struct SendOutcome {
  enum class Kind : uint8_t {
    kTaken,    // the target has confirmed it
    kRefused,  // the target works, and does not want this event: other events may go first
    kFault,    // the target failed on it, and the fault may be the event's or the target's
    kAway,     // not tried, no answer, or an answer that every event would get
  };
  Kind kind = Kind::kAway;
  std::string said;  // for people: the answer, or why there is none. Never a secret
};

class EventSink {
 public:
  // REQUIRES: no send() is under way.
  virtual ~EventSink() = default;

  // The most events of one send(), and the most calls of send() at once.
  virtual size_t batch_max() const = 0;
  virtual size_t sends_max() const = 0;
  // One outcome for each event, in their order. No two events are of one key. It connects where it
  // has to, tries once, and ends within a few of the target's timeouts. Loop thread only.
  virtual Task<std::vector<SendOutcome>> send(std::vector<rows::Event> events) = 0;
  // Every send() under way is to end soon. Nothing is sent afterwards.
  virtual void interrupt() = 0;
};

// Never null, and never blocks: what is wrong with the target shows in the outcomes.
// REQUIRES: the target is no queue.
using SinkMaker = std::function<std::unique_ptr<EventSink>(const rows::TargetRow& target)>;

}  // namespace covey
