#include "s3gw/http/response.h"

#include <algorithm>
#include <chrono>

#include "s3gw/http/header_text.h"

namespace covey {

std::string http_date(WallTime at) {
  static constexpr const char* kDays[] = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
  static constexpr const char* kMonths[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                            "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  // gmtime_r() and snprintf() would take a fortieth of a small GET.
  using namespace std::chrono;
  // A lifecycle rule may lead beyond the years of std::chrono. The calendar repeats every 400
  // years.
  constexpr int64_t kCycleMs = milliseconds(years(400)).count();
  const sys_seconds time{seconds(at.ms % kCycleMs / 1000)};
  const sys_days day = floor<days>(time);
  const year_month_day date(day);
  const int64_t year = int{date.year()} + at.ms / kCycleMs * 400;
  const hh_mm_ss clock(time - day);
  std::string text = "Www, DD Mmm YYYY hh:mm:ss GMT";
  const auto put = [&text](size_t begin, size_t digits, uint64_t value) {
    for (; digits > 0; value /= 10) text[begin + --digits] = static_cast<char>('0' + value % 10);
  };
  std::copy_n(kDays[weekday(day).c_encoding()], 3, &text[0]);
  std::copy_n(kMonths[(unsigned{date.month()} - 1) % 12], 3, &text[8]);
  put(5, 2, unsigned{date.day()}), put(12, 4, year);
  put(17, 2, clock.hours().count()), put(20, 2, clock.minutes().count());
  put(23, 2, clock.seconds().count());
  if (year > 9999) text.insert(12, std::to_string(year / 10'000));
  return text;
}

std::string_view reason_phrase(int status) {
  switch (status) {
    case 100: return "Continue";
    case 200: return "OK";
    case 201: return "Created";
    case 204: return "No Content";
    case 206: return "Partial Content";
    case 301: return "Moved Permanently";
    case 303: return "See Other";
    case 304: return "Not Modified";
    case 307: return "Temporary Redirect";
    case 400: return "Bad Request";
    case 403: return "Forbidden";
    case 404: return "Not Found";
    case 405: return "Method Not Allowed";
    case 408: return "Request Timeout";
    case 409: return "Conflict";
    case 411: return "Length Required";
    case 412: return "Precondition Failed";
    case 413: return "Content Too Large";
    case 414: return "URI Too Long";
    case 416: return "Range Not Satisfiable";
    case 417: return "Expectation Failed";
    case 431: return "Request Header Fields Too Large";
    case 500: return "Internal Server Error";
    case 501: return "Not Implemented";
    case 503: return "Service Unavailable";
    case 505: return "HTTP Version Not Supported";
    case 507: return "Insufficient Storage";
    default: return "Status";
  }
}

namespace {

void add_header(std::string& head, std::string_view name, std::string_view value) {
  const size_t begin = head.size();
  head.resize(begin + name.size() + value.size() + 4);
  char* to = std::copy_n(": ", 2, std::copy(name.begin(), name.end(), &head[begin]));
  for (const char c : value) *to++ = is_control(c) ? ' ' : c;
  std::copy_n("\r\n", 2, to);
}

}  // namespace

std::string format_head(const HttpResponse& response, const Framing& framing,
                        std::string_view date) {
  std::string head;
  head.reserve(512);
  head.append("HTTP/1.1 ").append(std::to_string(response.status)).push_back(' ');
  head.append(reason_phrase(response.status)).append("\r\n");
  for (const auto& [name, value] : response.headers) add_header(head, name, value);
  head.append("Date: ").append(date).append("\r\n");
  if (framing.chunked) head.append("Transfer-Encoding: chunked\r\n");
  if (framing.content_length >= 0) {
    head.append("Content-Length: ").append(std::to_string(framing.content_length)).append("\r\n");
  }
  if (framing.close) {
    head.append("Connection: close\r\n");
  } else if (framing.say_keep_alive) {
    head.append("Connection: keep-alive\r\n");
  }
  head.append("\r\n");
  return head;
}

}  // namespace covey
