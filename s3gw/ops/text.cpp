#include "s3gw/ops/text.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <cstring>

#include "base/core/utc_offset.h"
#include "s3gw/http/header_text.h"

namespace covey {

namespace {

constexpr std::string_view kMonths[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                        "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};

unsigned month_of(std::string_view name) {
  for (unsigned i = 0; i < 12; ++i)
    if (kMonths[i] == name) return i + 1;
  return 0;
}

void put2(char* at, unsigned value) {
  at[0] = static_cast<char>('0' + value / 10 % 10);
  at[1] = static_cast<char>('0' + value % 10);
}

std::optional<WallTime> checked(int year, unsigned month, int day, int hour, int minute,
                                int second) {
  if (year < 1601 || year > 9999 || month < 1 || month > 12 || day < 1 || day > 31 || hour < 0 ||
      hour > 23 || minute < 0 || minute > 59 || second < 0 || second > 60)
    return std::nullopt;
  const std::chrono::sys_days date = std::chrono::year(year) / std::chrono::month(month) / day;
  const int64_t days = date.time_since_epoch().count();
  return WallTime{(days * 86400 + hour * 3600 + minute * 60 + second) * 1000};
}

}  // namespace

void put_iso8601(char* to, WallTime time) {
  const std::chrono::milliseconds since_1970(time.ms);
  const auto days = std::chrono::floor<std::chrono::days>(since_1970);
  const std::chrono::year_month_day date{std::chrono::sys_days(days)};
  const unsigned year = static_cast<int>(date.year());
  const unsigned second = static_cast<unsigned>((since_1970 - days).count()) / 1000;
  std::memcpy(to, "0000-00-00T00:00:00.000Z", kIso8601Size);
  put2(to, year / 100), put2(to + 2, year % 100);
  put2(to + 5, unsigned{date.month()}), put2(to + 8, unsigned{date.day()});
  put2(to + 11, second / 3600), put2(to + 14, second / 60 % 60), put2(to + 17, second % 60);
}

std::string iso8601(WallTime time) {
  std::string text(kIso8601Size, '\0');
  put_iso8601(text.data(), time);
  return text;
}

std::string iso8601_ms(WallTime time) {
  std::string out = iso8601(time);
  size_t at = out.size() - 2;  // before "Z"
  for (int64_t ms = time.ms % 1000; ms > 0; ms /= 10) out[at--] = static_cast<char>('0' + ms % 10);
  return out;
}

std::optional<WallTime> parse_date(std::string_view given) {
  if (given.size() > 64) return std::nullopt;
  std::string text(trim(given));
  char month[4] = {};
  int year = 0, number = 0, day = 0, hour = 0, minute = 0, second = 0;
  const char* s = text.c_str();
  if (std::sscanf(s, "%*3s, %2d %3s %4d %2d:%2d:%2d", &day, month, &year, &hour, &minute,
                  &second) == 6)
    return checked(year, month_of(month), day, hour, minute, second);
  if (std::sscanf(s, "%4d-%2d-%2dT%2d:%2d:%2d", &year, &number, &day, &hour, &minute, &second) ==
      6) {
    auto time = checked(year, static_cast<unsigned>(number), day, hour, minute, second);
    if (time) time->ms -= parse_utc_offset(text.substr(text.find_last_of("+-"))).value_or(0);
    return time;
  }
  if (std::sscanf(s, "%*9[a-zA-Z], %2d-%3[a-zA-Z]-%2d %2d:%2d:%2d", &day, month, &year, &hour,
                  &minute, &second) == 6)
    return checked(year + (year < 70 ? 2000 : 1900), month_of(month), day, hour, minute, second);
  if (std::sscanf(s, "%*3s %3s %2d %2d:%2d:%2d %4d", month, &day, &hour, &minute, &second, &year) ==
      6)
    return checked(year, month_of(month), day, hour, minute, second);
  return std::nullopt;
}

static constexpr std::array<bool, 256> kPlain = [] {
  std::array<bool, 256> plain{};
  for (unsigned c = 'a'; c <= 'z'; ++c) plain[c] = true;
  for (unsigned c = 'A'; c <= 'Z'; ++c) plain[c] = true;
  for (unsigned c = '0'; c <= '9'; ++c) plain[c] = true;
  for (unsigned char c : {'-', '.', '_', '~', '/'}) plain[c] = true;
  return plain;
}();

void append_url_encoded(std::string& out, std::string_view text) {
  static constexpr char kDigits[] = "0123456789ABCDEF";
  size_t plain = 0;  // from here on nothing is appended yet
  for (size_t i = 0; i < text.size(); ++i) {
    auto c = static_cast<unsigned char>(text[i]);
    if (kPlain[c]) continue;
    out.append(text, plain, i - plain);
    char escape[] = {'%', kDigits[c >> 4], kDigits[c & 15]};
    out.append(escape, sizeof escape);
    plain = i + 1;
  }
  out.append(text, plain);
}

bool has_control(std::string_view text) {
  return std::any_of(text.begin(), text.end(), is_control);
}

std::string_view unquote_etag(std::string_view etag) {
  etag = trim(etag);
  if (etag.starts_with("W/")) etag.remove_prefix(2);
  if (etag.size() >= 2 && etag.front() == '"' && etag.back() == '"')
    etag = etag.substr(1, etag.size() - 2);
  return etag;
}

}  // namespace covey
