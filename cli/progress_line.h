// ProgressLine: how far a long command is, on standard error. A terminal shows one line that
// changes. A log gets a line now and then.
#pragma once

#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <chrono>
#include <string>

#include "base/async/clock.h"

namespace covey {

class ProgressLine {
 public:
  // `clock` outlives it.
  explicit ProgressLine(const Clock& clock) : clock_(clock), logged_(clock.now()) {}
  ProgressLine(const ProgressLine&) = delete;
  ~ProgressLine() { clear(); }

  void show(std::string text) {
    const TimePoint now = clock_.now();
    if (!terminal_ && now - logged_ < kLogEvery) return;
    logged_ = now, shown_ = terminal_;
    winsize window{};  // a line that wraps cannot be replaced
    if (terminal_ && ::ioctl(STDERR_FILENO, TIOCGWINSZ, &window) == 0 && window.ws_col > 1)
      text.resize(std::min<size_t>(text.size(), window.ws_col - 1));
    std::fputs((terminal_ ? "\x1b[K" + text + "\r" : text + "\n").c_str(), stderr);
  }
  // Call it before anything else is printed.
  void clear() {
    if (std::exchange(shown_, false)) std::fputs("\x1b[K", stderr);
  }

 private:
  static constexpr std::chrono::seconds kLogEvery{30};
  const bool terminal_ = ::isatty(STDERR_FILENO) == 1;
  bool shown_ = false;
  const Clock& clock_;
  TimePoint logged_;
};

}  // namespace covey
