#include "base/core/human.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

namespace covey {
namespace {

constexpr int64_t kSecond = 1000, kMinute = 60 * kSecond, kHour = 60 * kMinute, kDay = 24 * kHour;
constexpr int64_t kNow = 2 * kSecond;

}  // namespace

// The smaller unit is kept up to two of the larger one: "90 s" says more than "1 min".
std::string human_span(int64_t ms) {
  ms = std::max<int64_t>(0, ms);
  if (ms < kSecond) return std::to_string(ms) + " ms";
  if (ms < 2 * kMinute) return std::to_string(ms / kSecond) + " s";
  if (ms < 2 * kHour) return std::to_string(ms / kMinute) + " min";
  if (ms < 2 * kDay) return std::to_string(ms / kHour) + " h";
  return std::to_string(ms / kDay) + " days";
}

std::string human_ago(int64_t ms) { return ms < kNow ? "now" : human_span(ms) + " ago"; }

std::string human_size(uint64_t bytes) {
  static constexpr const char* kUnits[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
  auto value = static_cast<double>(bytes);
  size_t unit = 0;
  while (value >= 1024 && unit + 1 < std::size(kUnits)) value /= 1024, ++unit;
  return unit == 0 ? fmt::format("{} B", bytes) : fmt::format("{:.1f} {}", value, kUnits[unit]);
}

std::string bandwidth_text(uint64_t bytes_per_second) {
  return fmt::format("{:g} Mbit/s ({}/s)", static_cast<double>(bytes_per_second) * 8 / 1e6,
                     human_size(bytes_per_second));
}

std::string human_count(uint64_t n, std::string_view one, std::string_view several) {
  if (n != 1 && !several.empty()) return fmt::format("{} {}", n, several);
  return fmt::format("{} {}{}", n, one, n == 1 ? "" : "s");
}

}  // namespace covey
