// Interruption: while one lives, Ctrl-C, SIGTERM and a closed terminal do not end the process. The
// command learns of them where it waits, and can undo what it has begun.
#pragma once

#include <signal.h>

#include <chrono>
#include <string>

#include "base/core/result.h"

namespace covey {

// Errors of all: kCancelled (a signal has come).
class Interruption {
 public:
  Interruption();
  ~Interruption();
  Interruption(const Interruption&) = delete;

  Status sleep(std::chrono::milliseconds span) { return wait(-1, static_cast<int>(span.count())); }
  // Prints the question and waits for a line. What was typed before the question does not count.
  Status wait_for_enter(const std::string& question);
  // Runs `sh -c command`, which prints to standard error. Errors: kIo (it fails).
  Status run(const std::string& command);

 private:
  Status wait(int fd, int timeout_ms);

  sigset_t before_{};
  int signals_ = -1;
};

}  // namespace covey
