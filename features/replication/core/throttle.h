// Throttle: how fast one node sends over one link, and how much it has under way. What is under way
// is sent again when the line breaks, so that is kept to about two seconds of the line.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <memory>

#include "base/async/runtime.h"
#include "base/async/work_budget.h"
#include "store/objects/model/body.h"

namespace covey {

class Throttle {
 public:
  explicit Throttle(Runtime runtime) : runtime_(runtime) {}

  // Room for one request with a body. It is given back when the object ends.
  class Turn {
   public:
    Turn(Throttle& throttle, uint64_t bytes);
    ~Turn();
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;
    // The other side has answered.
    void done();

   private:
    Throttle& throttle_;
    const uint64_t bytes_;
    const TimePoint began_;
  };
  // Waits until a request of so many bytes may begin. A carrier asks before it reads the body.
  // Errors: kCancelled (the throttle is closed).
  Task<Result<std::unique_ptr<Turn>>> turn(uint64_t bytes);
  // The same bytes in small pieces, at the link's bandwidth. Errors of next(): kCancelled, and
  // those of `body`. The throttle outlives the reader.
  std::unique_ptr<BodyReader> paced(std::unique_ptr<BodyReader> body);

  // 0: no limit.
  void set_rate(uint64_t bytes_per_second) { budget_.limits.bytes_per_second = bytes_per_second; }
  // While it is closed, all who wait get kCancelled.
  void set_open(bool open);

 private:
  void notify();

  Runtime runtime_;
  WorkBudget budget_{runtime_.clock};
  uint64_t under_way_ = 0, window_ = 1 << 20;
  uint64_t next_ticket_ = 0, serving_ = 0;  // turns are given in the order of their asking
  std::shared_ptr<Event> changed_ = std::make_shared<Event>();
};

}  // namespace covey
