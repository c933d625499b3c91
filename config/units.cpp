// Sizes, durations, bandwidths, hours and addresses as people write them.
#include <arpa/inet.h>
#include <netdb.h>

#include <algorithm>
#include <charconv>
#include <cmath>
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
