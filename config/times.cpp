#include "config/times.h"

#include <algorithm>
#include <ctime>

#include "base/core/text.h"

namespace covey {
namespace {

constexpr int kZoneHoursMax = 14;
constexpr time_t kFourDigitYearsEnd = 253'402'300'800;  // later times cannot be printed
// Abbreviations with one meaning in the tz database, in hours east of UTC. CST, CDT, PST and IST
// have several, and are accepted only as names of this machine's zone.
constexpr std::pair<std::string_view, int> kZoneNames[] = {
    {"Z UTC GMT WET", 0}, {"CET WEST BST", 1}, {"CEST EET SAST", 2}, {"EEST MSK", 3},
    {"HKT AWST", 8},      {"JST KST", 9},      {"AEST", 10},         {"AEDT", 11},
    {"NZST", 12},         {"NZDT", 13},        {"EDT", -4},          {"EST", -5},
    {"MDT", -6},          {"MST PDT", -7}};

struct WrittenTime {
  tm parts{.tm_isdst = -1};
  int ms = 0;
  bool is_whole_second = false;  // it has seconds, and no fraction other than zeros
  std::string zone;
};

// Takes `text`'s first `digits` characters, which are a number, and the `before` in front of them.
bool take_number(std::string_view& text, std::string_view before, size_t digits, int& number) {
  const size_t from = before.empty() ? 0 : 1;
  if (text.size() < from + digits || (from > 0 && before.find(text[0]) == before.npos))
    return false;
  const auto read = parse_number<uint16_t>(text.substr(from, digits));
  if (read) number = *read, text.remove_prefix(from + digits);
  return read.has_value();
}

std::optional<WrittenTime> split_http_date(const std::string& text) {
  WrittenTime time;
  const char* rest = ::strptime(text.c_str(), "%a, %d %b %Y %H:%M:%S", &time.parts);
  if (rest == nullptr) return std::nullopt;
  time.is_whole_second = true, time.zone = upper(trim(rest));
  return time;
}

std::optional<WrittenTime> split_time(std::string_view text) {
  text = trim(text);
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  WrittenTime time;
  tm& parts = time.parts;
  if (!take_number(text, "", 4, parts.tm_year)) return split_http_date(std::string(text));
  if (!take_number(text, "-", 2, parts.tm_mon) || !take_number(text, "-", 2, parts.tm_mday))
    return std::nullopt;
  parts.tm_year -= 1900, parts.tm_mon -= 1;
  // In "2026-12-24-08:00", the last part could be a time of day or an offset.
  if (text.starts_with('-')) return std::nullopt;
  if (take_number(text, "Tt ", 2, parts.tm_hour) || take_number(text, " ", 1, parts.tm_hour)) {
    if (!take_number(text, ":", 2, parts.tm_min)) return std::nullopt;
    time.is_whole_second = take_number(text, ":", 2, parts.tm_sec);
    if (time.is_whole_second && text.starts_with('.')) {
      const std::string fraction(text.substr(1, text.find_first_not_of("0123456789", 1) - 1));
      time.ms = *parse_number<int>((fraction + "000").substr(0, 3));
      time.is_whole_second = fraction.find_first_not_of('0') == std::string::npos;
      text.remove_prefix(1 + fraction.size());
    }
  }
  time.zone = upper(trim(text));
  return time;
}

// "+01", "+1:00", "-0530". Go adds the zone's name, as in "+0100 CET".
std::optional<int64_t> numeric_zone_seconds(std::string_view zone) {
  const int sign = zone.starts_with('-') ? -1 : 1;
  std::string_view offset = take_item(zone, ' ');
  int hours = 0, minutes = 0;
  if (!take_number(offset, "+-", 2, hours) && !take_number(offset, "+-", 1, hours))
    return std::nullopt;
  if (!take_number(offset, ":", 2, minutes)) take_number(offset, "", 2, minutes);
  const bool is_name = zone.size() >= 3 && is_word(zone, "+-");
  if (!offset.empty() || hours > kZoneHoursMax || minutes > 59 || (!zone.empty() && !is_name))
    return std::nullopt;
  return sign * (hours * 60 + minutes) * 60;
}

std::optional<int64_t> zone_seconds(const WrittenTime& time, bool utc) {
  if (time.zone.empty()) return 0;
  if (const auto offset = numeric_zone_seconds(time.zone)) return offset;
  for (const auto& [names, hours] : kZoneNames)
    if (has_word(names, time.zone)) return hours * 3600;
  if (utc) return std::nullopt;
  for (const int is_summer : {0, 1}) {  // an hour occurs twice when summer time ends
    tm local = time.parts;
    local.tm_isdst = is_summer;
    if (std::mktime(&local) > 0 && time.zone == local.tm_zone) return local.tm_gmtoff;
  }
  return std::nullopt;
}

std::optional<WallTime> to_wall_time(const WrittenTime& time, bool utc) {
  const std::optional<int64_t> offset = zone_seconds(time, utc);
  if (!offset) return std::nullopt;
  const tm& given = time.parts;
  tm valid = given;
  const time_t seconds =
      time.zone.empty() && !utc ? std::mktime(&valid) : ::timegm(&valid) - *offset;
  if (seconds >= kFourDigitYearsEnd) return std::nullopt;
  // Both functions normalize February 30, and an hour that summer time skips, instead of failing.
  if (seconds <= 0 || valid.tm_mon != given.tm_mon || valid.tm_mday != given.tm_mday ||
      valid.tm_hour != given.tm_hour || valid.tm_min != given.tm_min)
    return std::nullopt;
  return WallTime{int64_t{seconds} * 1000 + time.ms};
}

}  // namespace

std::optional<WallTime> parse_time(std::string_view text, bool utc) {
  const std::optional<WrittenTime> written = split_time(text);
  return written ? to_wall_time(*written, utc) : std::nullopt;
}

std::optional<WallTime> parse_inclusive_time(std::string_view text) {
  std::optional<WrittenTime> written = split_time(text);
  if (!written) return std::nullopt;
  if (written->is_whole_second) written->ms = 999;
  return to_wall_time(*written, false);
}

}  // namespace covey
