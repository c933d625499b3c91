// Courier: turns events into messages and takes them to a target over one connection, which it
// opens when it has none. It blocks. One thread at a time.
#pragma once

#include <atomic>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "features/events/targets/connection.h"

namespace covey {

// deliver() begins no request after this many of the target's timeouts.
inline constexpr int64_t kCourierBeginsWithin = 2;
// A request may break late on an old connection, connect, and wait for its answer.
inline constexpr int64_t kCourierEndsWithin = kCourierBeginsWithin + 3;

class Courier {
 public:
  Courier(rows::TargetRow target, std::string region);

  // As EventSink::send(). It begins no request once `stop` is set.
  std::vector<SendOutcome> deliver(std::span<const rows::Event> events,
                                   const std::atomic<bool>& stop);

 private:
  TargetMessage message_of(std::span<const rows::Event> events) const;
  // Sets the outcome of every message.
  void exchange(std::span<TargetMessage> messages, const std::atomic<bool>& stop);
  Status try_once(std::span<TargetMessage> messages, const std::atomic<bool>& stop);
  std::vector<SendOutcome> post_in_turn(std::span<const rows::Event> events,
                                        const std::atomic<bool>& stop);

  const rows::TargetRow target_;
  const std::string region_;
  const Result<TargetAddress> address_;
  TargetTrust trust_;
  std::unique_ptr<TargetConnection> connection_;
};

}  // namespace covey
