#include "store/objects/model/quota.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/human.h"
#include "base/core/text.h"
#include "store/register/registers.h"

namespace covey {
namespace {

constexpr std::pair<std::string_view, std::optional<uint64_t> Quota::*> kLimits[] = {
    {"bytes", &Quota::bytes}, {"objects", &Quota::objects}};

uint64_t held_of(const Usage& held, std::string_view what) {
  return static_cast<uint64_t>(std::max<int64_t>(0, what == "bytes" ? held.bytes : held.objects));
}

}  // namespace

std::string to_string(const Quota& quota) {
  std::string text;
  for (const auto& [name, limit] : kLimits)
    if (quota.*limit)
      text += fmt::format("{}{}={}", text.empty() ? "" : ",", name, *(quota.*limit));
  return text;
}

Quota parse_quota(std::string_view text) {
  Quota quota;
  while (!text.empty()) {
    const std::string_view one = take_item(text, ',');
    for (const auto& [name, limit] : kLimits) {
      if (!one.starts_with(name) || one.substr(name.size(), 1) != "=") continue;
      if (const auto value = parse_number(one.substr(name.size() + 1))) quota.*limit = value;
    }
  }
  return quota;
}

Status check_quota(const Quota& quota, const Usage& held, const Usage& change,
                   std::string_view whose) {
  for (const auto& [name, limit] : kLimits) {
    const int64_t more = name == "bytes" ? change.bytes : change.objects;
    const uint64_t now = held_of(held, name);
    if (!(quota.*limit) || more <= 0 || now + static_cast<uint64_t>(more) <= *(quota.*limit))
      continue;
    return fail(
        ErrorCode::kDenied,
        fmt::format("The quota for {} is {}. Current usage is {}, and this request would add {}.",
                    whose, human_count(*(quota.*limit), name == "bytes" ? "byte" : "object"), now,
                    more),
        "QuotaExceeded");
  }
  return {};
}

uint64_t percent_used(const Quota& quota, const Usage& held) {
  uint64_t most = 0;
  for (const auto& [name, limit] : kLimits) {
    if (!(quota.*limit)) continue;
    const auto now = static_cast<double>(held_of(held, name));
    const auto all = static_cast<double>(std::max<uint64_t>(1, *(quota.*limit)));
    // Nothing may be added where the limit is 0.
    most = std::max(most, *(quota.*limit) == 0 ? 100 : static_cast<uint64_t>(100 * now / all));
  }
  return most;
}

}  // namespace covey
