// Turns: work on one of many things that only one coroutine may do at a time. Whoever comes second
// waits, and looks then what is left to do. Coroutines of one loop only.
#pragma once

#include <map>
#include <optional>
#include <utility>

#include "base/async/clock.h"
#include "base/async/event.h"
#include "base/async/task.h"

namespace covey {

template <class Key>
class Turns {
 public:
  // `clock` outlives it, and it outlives its turns.
  explicit Turns(Clock& clock) : clock_(clock) {}

  // Ends when it is destroyed.
  class Turn {
   public:
    Turn(Turn&& other) noexcept
        : turns_(std::exchange(other.turns_, nullptr)), key_(std::move(other.key_)) {}
    Turn& operator=(Turn&&) = delete;
    ~Turn() {
      if (turns_) turns_->end(key_);
    }

   private:
    friend class Turns;
    Turn(Turns& turns, Key key) : turns_(&turns), key_(std::move(key)) {}
    Turns* turns_;
    Key key_;
  };

  // Waits while somebody else has the turn. nullopt: the deadline came first.
  Task<std::optional<Turn>> take(Key key, TimePoint deadline) {
    while (taken_.contains(key)) {
      ended_.reset();
      const bool ended = co_await ended_.wait_until(clock_, deadline);
      if (!ended) co_return std::nullopt;
    }
    taken_.emplace(key, clock_.now());
    co_return Turn(*this, std::move(key));
  }
  // Since when somebody has the turn; nullopt: nobody has.
  std::optional<TimePoint> taken_since(const Key& key) const {
    auto found = taken_.find(key);
    if (found == taken_.end()) return std::nullopt;
    return found->second;
  }
  // taken_since() says now from here on, if the turn is taken.
  void renew(const Key& key) {
    if (auto found = taken_.find(key); found != taken_.end()) found->second = clock_.now();
  }

 private:
  void end(const Key& key) {
    taken_.erase(key);
    ended_.set();
  }

  Clock& clock_;
  std::map<Key, TimePoint> taken_;
  Event ended_;  // one of them
};

}  // namespace covey
