#include "features/find/cli/find_units.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <utility>

#include "base/core/text.h"
#include "config/config.h"

namespace covey {
namespace {

constexpr double kMsPerDay = 86'400'000, kAgeMsMax = 1000.0 * INT32_MAX, kFindSizeMax = 9e18;
constexpr std::pair<std::string_view, double> kAgeUnits[] = {
    {"ns", 1e-6},         {"us", 1e-3},          {"µs", 1e-3},     {"ms", 1},
    {"s", 1000},          {"m", 60'000},         {"h", 3'600'000}, {"d", kMsPerDay},
    {"w", 7 * kMsPerDay}, {"y", 365 * kMsPerDay}};

struct Quantity {
  double number = 0;
  std::string_view unit;
};

// Removes a number and its unit from the start of `text`.
std::optional<Quantity> take_quantity(std::string_view& text) {
  constexpr std::string_view kNumberCharacters = "0123456789.";
  const std::string_view digits = text.substr(0, text.find_first_not_of(kNumberCharacters));
  text.remove_prefix(digits.size());
  const std::string_view unit = text.substr(0, text.find_first_of(kNumberCharacters));
  text.remove_prefix(unit.size());
  Quantity quantity{.unit = trim(unit)};
  const auto [end, error] = std::from_chars(digits.begin(), digits.end(), quantity.number);
  if (error != std::errc() || end != digits.end()) return std::nullopt;
  return quantity;
}

}  // namespace

std::optional<uint64_t> parse_find_size(std::string_view text) {
  if (const auto size = parse_size(text)) return size;
  const std::optional<Quantity> size = take_quantity(text);
  if (!size || !text.empty()) return std::nullopt;
  std::string unit = lower(size->unit);
  if (unit.ends_with('b')) unit.pop_back();
  const bool is_binary = unit.size() == 2 && unit.back() == 'i';
  const size_t prefix = std::string_view(" kmgtpe").find(unit.empty() ? ' ' : unit.front());
  if (prefix == std::string_view::npos || (unit.size() > 1 && !is_binary)) return std::nullopt;
  const double bytes = size->number * std::pow(is_binary ? 1024 : 1000, prefix);
  if (bytes >= kFindSizeMax) return std::nullopt;
  return std::llround(bytes);
}

std::optional<int64_t> parse_find_age_ms(std::string_view text) {
  if (const auto age = parse_duration(text))
    return std::min<int64_t>(age->count(), INT32_MAX) * 1000;
  if (text == "0") return 0;
  double ms = 0;
  do {
    const std::optional<Quantity> part = take_quantity(text);
    if (!part) return std::nullopt;
    const auto* unit =
        std::ranges::find(kAgeUnits, part->unit, [](const auto& one) { return one.first; });
    if (unit == std::end(kAgeUnits)) return std::nullopt;
    ms += part->number * unit->second;
  } while (!text.empty());
  return std::llround(std::min(ms, kAgeMsMax));
}

}  // namespace covey
