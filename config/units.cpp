// Sizes, durations, bandwidths, times, hours and addresses as people write them.
#include <arpa/inet.h>
#include <netdb.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <ctime>
#include <memory>

#include "base/core/text.h"
#include "config/config.h"
#include "config/meant.h"

namespace covey {
namespace {

struct Unit {
  std::string_view name;
  uint64_t factor;
};
constexpr Unit kSizes[] = {{"", 1},
                           {"B", 1},
                           {"KB", 1000},
                           {"MB", 1'000'000},
                           {"GB", 1'000'000'000},
                           {"TB", 1'000'000'000'000},
                           {"K", 1ull << 10},
                           {"M", 1ull << 20},
                           {"G", 1ull << 30},
                           {"T", 1ull << 40},
                           {"KiB", 1ull << 10},
                           {"MiB", 1ull << 20},
                           {"GiB", 1ull << 30},
                           {"TiB", 1ull << 40}};
constexpr Unit kTimes[] = {{"s", 1}, {"m", 60}, {"h", 3600}, {"d", 86400}};
constexpr Unit kTimesMs[] = {
    {"ms", 1}, {"s", 1000}, {"m", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}};

template <size_t N>
std::optional<uint64_t> number_with_unit(std::string_view text, const Unit (&units)[N]) {
  double value = 0;
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || !(value >= 0)) return std::nullopt;
  std::string_view rest(end, static_cast<size_t>(text.data() + text.size() - end));
  while (!rest.empty() && rest.front() == ' ') rest.remove_prefix(1);
  for (const Unit& unit : units) {
    if (rest != unit.name) continue;
    double product = value * static_cast<double>(unit.factor);
    if (!(product < 9e18)) return std::nullopt;
    return static_cast<uint64_t>(std::llround(product));
  }
  return std::nullopt;
}

std::optional<uint32_t> minute_from(std::string_view text) {
  const size_t colon = text.find(':');
  if (colon == std::string_view::npos || text.size() != colon + 3) return std::nullopt;
  const auto hour = parse_number<uint8_t>(text.substr(0, colon));
  const auto minute = parse_number<uint8_t>(text.substr(colon + 1));
  if (!hour || !minute || *minute > 59 || *hour * 60 + *minute > 24 * 60) return std::nullopt;
  return *hour * 60 + *minute;
}

// Of "Z", "UTC", "+01:00" or "-0530".
std::optional<int> zone_seconds(std::string_view zone) {
  if (has_word("Z UTC", upper(zone))) return 0;
  if (!zone.starts_with('+') && !zone.starts_with('-')) return std::nullopt;
  std::string digits(zone.substr(1));
  if (digits.size() == 4 && digits.find(':') == std::string::npos) digits.insert(2, ":");
  const auto minutes = minute_from(digits);
  if (!minutes) return std::nullopt;
  return static_cast<int>(*minutes) * (zone.starts_with('-') ? -60 : 60);
}

// Takes `text`'s first `digits` characters, which are a number, and the `before` in front of them.
bool take_number(std::string_view& text, std::string_view before, size_t digits, int& number) {
  const size_t from = before.empty() ? 0 : 1;
  if (text.size() < from + digits || (from > 0 && before.find(text[0]) == before.npos))
    return false;
  const auto read = parse_number<uint16_t>(text.substr(from, digits));
  if (read) number = *read, text.remove_prefix(from + digits);
  return read.has_value();
}

struct HostPort {
  std::string host;
  uint16_t port;
};
std::optional<HostPort> split(std::string_view text) {
  size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return std::nullopt;
  std::string_view host = text.substr(0, colon), port = text.substr(colon + 1);
  bool bracketed = host.size() >= 2 && host.front() == '[' && host.back() == ']';
  if (bracketed) host = host.substr(1, host.size() - 2);
  if (host.empty() || (!bracketed && host.find(':') != std::string_view::npos)) return std::nullopt;
  const auto number = parse_number<uint16_t>(port);
  if (!number) return std::nullopt;
  return HostPort{std::string(host), *number};
}

}  // namespace

std::optional<uint64_t> parse_size(std::string_view text) { return number_with_unit(text, kSizes); }

std::optional<std::chrono::seconds> parse_duration(std::string_view text) {
  auto seconds = number_with_unit(text, kTimes);
  if (!seconds) return std::nullopt;
  return std::chrono::seconds(*seconds);
}

std::optional<std::chrono::milliseconds> parse_milliseconds(std::string_view text) {
  auto milliseconds = number_with_unit(text, kTimesMs);
  if (!milliseconds) return std::nullopt;
  return std::chrono::milliseconds(*milliseconds);
}

std::optional<uint64_t> parse_bandwidth(std::string_view text) {
  if (text == "unlimited" || text == "0") return 0;
  if (text.ends_with("/s")) text.remove_suffix(2);
  const bool bits = text.ends_with("bit");
  if (!bits && !text.ends_with('B')) return std::nullopt;
  std::string size = std::string(text.substr(0, text.size() - (bits ? 3 : 1))) + "B";
  std::replace(size.begin(), size.end(), 'k', 'K');
  const auto count = parse_size(size);
  if (!count || *count < (bits ? 8 : 1)) return std::nullopt;  // it would mean no limit
  return bits ? *count / 8 : *count;
}

std::optional<DayHours> parse_hours(std::string_view text) {
  if (text == "all") return DayHours();
  const size_t dash = text.find('-');
  if (dash == std::string_view::npos) return std::nullopt;
  const auto from = minute_from(text.substr(0, dash)), until = minute_from(text.substr(dash + 1));
  if (!from || !until || *from == *until) return std::nullopt;
  return DayHours{*from % (24 * 60), *until % (24 * 60)};
}

std::optional<WallTime> parse_time(std::string_view text, bool utc) {
  text = trim(text);
  tm given{.tm_isdst = -1};
  if (!take_number(text, "", 4, given.tm_year) || !take_number(text, "-", 2, given.tm_mon) ||
      !take_number(text, "-", 2, given.tm_mday))
    return std::nullopt;
  given.tm_year -= 1900, given.tm_mon -= 1;
  int ms = 0;
  if (take_number(text, "Tt ", 2, given.tm_hour) || take_number(text, " ", 1, given.tm_hour)) {
    if (!take_number(text, ":", 2, given.tm_min)) return std::nullopt;
    if (take_number(text, ":", 2, given.tm_sec) && text.starts_with('.')) {
      const size_t end = std::min(text.find_first_not_of("0123456789", 1), text.size());
      ms = *parse_number<int>((std::string(text.substr(1, end - 1)) + "000").substr(0, 3));
      text.remove_prefix(end);
    }
  }
  const std::optional<int> zone = text.empty() ? std::optional(0) : zone_seconds(trim(text));
  if (!zone) return std::nullopt;
  tm valid = given;
  const time_t seconds = text.empty() && !utc ? std::mktime(&valid) : ::timegm(&valid) - *zone;
  // Both would take February 30 for a day of March, and so an hour that summer time has skipped.
  if (seconds <= 0 || valid.tm_mon != given.tm_mon || valid.tm_mday != given.tm_mday ||
      valid.tm_hour != given.tm_hour || valid.tm_min != given.tm_min)
    return std::nullopt;
  return WallTime{int64_t{seconds} * 1000 + ms};
}

std::optional<Address> parse_listen(std::string_view text) {
  auto parts = split(text);
  if (!parts) return std::nullopt;
  uint8_t raw[16];
  if (::inet_pton(AF_INET, parts->host.c_str(), raw) != 1 &&
      ::inet_pton(AF_INET6, parts->host.c_str(), raw) != 1)
    return std::nullopt;
  return Address{parts->host, parts->port};
}

bool may_resolve(std::string_view text) {
  auto parts = split(text);
  return parts && impossible_address(parts->host).empty();
}

}  // namespace covey
