// Logging. One process-wide sink, set up by main(); levels are filtered before formatting.
// A message says what happened and, when something is wrong, what the operator should do.
#pragma once

#include <fmt/core.h>

#include <string>
#include <string_view>
#include <utility>

namespace covey {

enum class LogLevel : int { kDebug = 1, kInfo = 2, kWarn = 3, kError = 4, kOff = 6 };

// From now on lines go to standard error. Before this call they go to standard output.
// `name` marks the lines of one of several processes that share it.
void log_to_stderr(const std::string& name = {});
// "debug", "info", "warn", "error", "off"; anything else leaves the level unchanged and returns
// false.
bool set_log_level(std::string_view name);
bool log_enabled(LogLevel level);
void log_line(LogLevel level, std::string_view text);
void log_formatted(LogLevel level, fmt::string_view format, fmt::format_args args);

template <class... Args>
void log_at(LogLevel level, fmt::format_string<Args...> format, Args&&... args) {
  log_formatted(level, format, fmt::make_format_args(args...));
}
template <class... Args>
void log_debug(fmt::format_string<Args...> format, Args&&... args) {
  log_formatted(LogLevel::kDebug, format, fmt::make_format_args(args...));
}
template <class... Args>
void log_info(fmt::format_string<Args...> format, Args&&... args) {
  log_formatted(LogLevel::kInfo, format, fmt::make_format_args(args...));
}
template <class... Args>
void log_warn(fmt::format_string<Args...> format, Args&&... args) {
  log_formatted(LogLevel::kWarn, format, fmt::make_format_args(args...));
}
template <class... Args>
void log_error(fmt::format_string<Args...> format, Args&&... args) {
  log_formatted(LogLevel::kError, format, fmt::make_format_args(args...));
}

}  // namespace covey
