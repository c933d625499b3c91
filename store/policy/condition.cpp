#include "store/policy/condition.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdio>
#include <cstring>

#include "base/core/utc_offset.h"

namespace covey {

struct ConditionTest {
  enum class Kind : uint8_t { kText, kArn, kNumber, kDate, kBool, kAddress, kNull };
  enum class Compare : uint8_t { kEqual, kLess, kLessEqual, kGreater, kGreaterEqual };
  std::string_view name;
  Kind kind = Kind::kText;
  bool negated = false;
  bool wildcards = false, any_case = false;  // of texts
  Compare compare = Compare::kEqual;         // of numbers and dates
};

namespace {

using Kind = ConditionTest::Kind;
using Compare = ConditionTest::Compare;

constexpr ConditionTest kTests[] = {
    {"StringEquals"},
    {"StringNotEquals", Kind::kText, true},
    {"StringEqualsIgnoreCase", Kind::kText, false, false, true},
    {"StringNotEqualsIgnoreCase", Kind::kText, true, false, true},
    {"StringLike", Kind::kText, false, true},
    {"StringNotLike", Kind::kText, true, true},
    {"BinaryEquals"},  // in base64 on both sides
    {"ArnEquals", Kind::kArn, false, true},
    {"ArnNotEquals", Kind::kArn, true, true},
    {"ArnLike", Kind::kArn, false, true},
    {"ArnNotLike", Kind::kArn, true, true},
    {"NumericEquals", Kind::kNumber},
    {"NumericNotEquals", Kind::kNumber, true},
    {"NumericLessThan", Kind::kNumber, false, false, false, Compare::kLess},
    {"NumericLessThanEquals", Kind::kNumber, false, false, false, Compare::kLessEqual},
    {"NumericGreaterThan", Kind::kNumber, false, false, false, Compare::kGreater},
    {"NumericGreaterThanEquals", Kind::kNumber, false, false, false, Compare::kGreaterEqual},
    {"DateEquals", Kind::kDate},
    {"DateNotEquals", Kind::kDate, true},
    {"DateLessThan", Kind::kDate, false, false, false, Compare::kLess},
    {"DateLessThanEquals", Kind::kDate, false, false, false, Compare::kLessEqual},
    {"DateGreaterThan", Kind::kDate, false, false, false, Compare::kGreater},
    {"DateGreaterThanEquals", Kind::kDate, false, false, false, Compare::kGreaterEqual},
    {"Bool", Kind::kBool},
    {"IpAddress", Kind::kAddress},
    {"NotIpAddress", Kind::kAddress, true},
    {"Null", Kind::kNull},
};

constexpr unsigned kV4Bits = 32, kV6Bits = 128;
// A range that is wider lets nearly everybody in. Source: AWS, "The meaning of public", S3 user
// guide.
constexpr unsigned kV4NarrowBits = 8, kV6NarrowBits = 32;

std::optional<double> read_number(std::string_view text) {
  double number = 0;
  const bool begins = !text.empty() && (text[0] == '-' || (text[0] >= '0' && text[0] <= '9'));
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (!begins || error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

// Seconds since 1970, or ISO 8601: "2026-11-21", "2026-11-21T04:15Z",
// "2026-11-21T04:15:06.5+01:00". In ms since 1970.
std::optional<double> read_time(const std::string& text) {
  using namespace std::chrono;
  if (auto seconds_of_epoch = read_number(text)) return *seconds_of_epoch * 1000;
  int y = 0, m = 0, d = 0, hour = 0, minute = 0, second = 0, used = 0;
  const char* at = text.c_str();
  if (std::sscanf(at, "%4d-%2d-%2d%n", &y, &m, &d, &used) != 3) return std::nullopt;
  const year_month_day date{year(y), month(static_cast<unsigned>(m)),
                            day(static_cast<unsigned>(d))};
  if (m < 1 || d < 1 || !date.ok()) return std::nullopt;
  at += used;
  double ms = static_cast<double>(sys_days(date).time_since_epoch().count()) * 86'400'000;
  if (*at == '\0') return ms;
  if (std::sscanf(at, "T%2d:%2d%n", &hour, &minute, &used) != 2) return std::nullopt;
  at += used;
  if (std::sscanf(at, ":%2d%n", &second, &used) == 1) at += used;
  if (*at == '.')
    for (++at; *at >= '0' && *at <= '9';) ++at;  // below a second nothing is compared
  const auto offset = parse_utc_offset(*at == '\0' ? "Z" : at);
  if (!offset || hour < 0 || hour > 23 || minute < 0 || minute > 59 || second < 0 || second > 60)
    return std::nullopt;
  return ms + ((hour * 60 + minute) * 60 + second) * 1000.0 - static_cast<double>(*offset);
}

bool compares(Compare compare, double given, double wanted) {
  switch (compare) {
    case Compare::kEqual: return given == wanted;
    case Compare::kLess: return given < wanted;
    case Compare::kLessEqual: return given <= wanted;
    case Compare::kGreater: return given > wanted;
    case Compare::kGreaterEqual: return given >= wanted;
  }
  return false;
}

// Each of an ARN's six parts by itself: no wildcard reaches over a colon. The last part may have
// some.
bool same_arn(std::string_view wanted, std::string_view given, size_t& steps) {
  for (int part = 0; part < 5; ++part) {
    const size_t want = wanted.find(':'), have = given.find(':');
    if (want == std::string_view::npos || have == std::string_view::npos) return false;
    if (!matches(wanted.substr(0, want), given.substr(0, have), steps)) return false;
    wanted.remove_prefix(want + 1), given.remove_prefix(have + 1);
  }
  return matches(wanted, given, steps);
}

// nullopt: a variable in `wanted` has no value.
std::optional<bool> same_text(const ConditionTest& test, const Pattern& wanted,
                              const std::string& given, Reading& reading) {
  std::string filled;
  if (!wanted.variables.empty()) {
    auto value_of = [&reading](std::string_view key) { return variable_value(key, reading); };
    auto known = wanted.filled(value_of);
    if (!known) return std::nullopt;
    filled = test.any_case ? lower(*known) : std::move(*known);
  }
  const std::string& pattern = wanted.variables.empty() ? wanted.text : filled;
  if (test.kind == Kind::kArn) return same_arn(pattern, given, reading.steps);
  if (test.any_case) return matches(pattern, lower(given), reading.steps);
  return matches(pattern, given, reading.steps);
}

std::unexpected<Error> bad_value(std::string_view test, std::string_view value) {
  return fail(ErrorCode::kInvalid,
              "Invalid value in Conditions for " + std::string(test) + ": " + std::string(value));
}

bool has_wildcard(const Pattern& pattern) {
  return !pattern.variables.empty() ||
         pattern.text.find_first_of(std::string{kAnyText, kAnyCharacter}) != std::string::npos;
}

Result<std::variant<Pattern, double, IpNetwork>> read_value(const ConditionTest& test,
                                                            const PolicyKey& key, std::string text,
                                                            bool variables) {
  switch (test.kind) {
    case Kind::kText:
    case Kind::kArn: {
      // AWS's guide writes copy sources with and without it.
      if (key.name == "s3:x-amz-copy-source" && text.starts_with('/')) text.erase(0, 1);
      if (test.any_case) text = lower(text);
      TRY(Pattern pattern, read_pattern(text, test.wildcards, variables));
      return pattern;
    }
    case Kind::kNumber:
      if (auto number = read_number(text)) return *number;
      return bad_value(test.name, text);
    case Kind::kDate:
      if (auto time = read_time(text)) return *time;
      return bad_value(test.name, text);
    case Kind::kBool:
    case Kind::kNull: {
      const std::string truth = lower(text);
      if (truth != "true" && truth != "false") return bad_value(test.name, text);
      return truth == "true" ? 1.0 : 0.0;
    }
    case Kind::kAddress:
      if (auto network = read_network(text)) return *network;
      return fail(ErrorCode::kInvalid, "Invalid IP address in Conditions");
  }
  return bad_value(test.name, text);
}

const ConditionTest* find_test(std::string_view name) {
  for (const ConditionTest& test : kTests)
    if (test.name == name) return &test;
  return nullptr;
}

}  // namespace

std::optional<IpNetwork> read_network(std::string_view text) {
  static constexpr unsigned char kMapped[12] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
  const size_t slash = text.find('/');
  const std::string address(text.substr(0, slash));
  IpNetwork network;
  network.v6 = address.find(':') != std::string::npos;
  if (inet_pton(network.v6 ? AF_INET6 : AF_INET, address.c_str(), network.address.data()) != 1)
    return std::nullopt;
  network.bits = network.v6 ? kV6Bits : kV4Bits;
  if (slash != std::string_view::npos) {
    const auto bits = parse_number<unsigned>(text.substr(slash + 1));
    if (!bits || *bits > network.bits) return std::nullopt;
    network.bits = *bits;
  }
  // "::ffff:192.0.2.7" is an IPv4 address, as a socket for both writes it.
  if (network.v6 && network.bits >= 96 &&
      std::memcmp(network.address.data(), kMapped, sizeof kMapped) == 0) {
    std::copy_n(network.address.begin() + 12, 4, network.address.begin());
    std::fill(network.address.begin() + 4, network.address.end(), 0);
    network.v6 = false;
    network.bits -= 96;
  }
  return network;
}

bool IpNetwork::contains(const IpNetwork& one) const {
  if (v6 != one.v6 || one.bits < bits) return false;
  const unsigned whole = bits / 8, rest = bits % 8;
  if (!std::equal(address.begin(), address.begin() + whole, one.address.begin())) return false;
  return rest == 0 || ((address[whole] ^ one.address[whole]) >> (8 - rest)) == 0;
}

std::optional<std::string> variable_value(std::string_view key, Reading& reading) {
  std::string_view tag;
  const PolicyKey* known = find_policy_key(key, tag);
  if (!known || known->many) return std::nullopt;
  std::vector<std::string> values = values_of(*known, tag, reading);
  if (values.size() != 1) return std::nullopt;
  return std::move(values.front());
}

Result<Condition> Condition::read(std::string_view test, std::string_view key,
                                  const std::vector<std::string>& values, bool variables) {
  static constexpr std::string_view kAll = "ForAllValues:", kAny = "ForAnyValue:",
                                    kIfExists = "IfExists";
  Condition made;
  std::string_view name = test;
  if (name.starts_with(kAll)) {
    made.over_ = Over::kAll;
    name.remove_prefix(kAll.size());
  } else if (name.starts_with(kAny)) {
    made.over_ = Over::kAny;
    name.remove_prefix(kAny.size());
  }
  if (name.ends_with(kIfExists)) {
    made.if_exists_ = true;
    name.remove_suffix(kIfExists.size());
  }
  made.test_ = find_test(name);
  const bool null = made.test_ && made.test_->kind == Kind::kNull;
  if (!made.test_ || (null && (made.if_exists_ || made.over_ != Over::kValue)))
    return fail(ErrorCode::kInvalid, "Invalid Condition type : " + std::string(test));
  std::string_view tag;
  made.key_ = find_policy_key(key, tag);
  if (!made.key_)
    return fail(ErrorCode::kInvalid, "Policy has an invalid condition key: " + std::string(key));
  made.tag_ = tag;
  if (values.empty()) return bad_value(test, "none");
  for (const std::string& value : values) {
    TRY(Value read, read_value(*made.test_, *made.key_, value, variables));
    made.values_.push_back(std::move(read));
  }
  return made;
}

bool Condition::value_holds(const std::string& given, Reading& reading, bool allow) const {
  bool met = false, unknown = false;
  for (const Value& value : values_) {
    if (const Pattern* pattern = std::get_if<Pattern>(&value)) {
      const auto same = same_text(*test_, *pattern, given, reading);
      met |= same.value_or(false);
      unknown |= !same;
    } else if (const IpNetwork* network = std::get_if<IpNetwork>(&value)) {
      const auto address = read_network(given);
      met |= address && network->contains(*address);
    } else if (test_->kind == Kind::kBool) {
      met |= lower(given) == (std::get<double>(value) != 0 ? "true" : "false");
    } else {
      const auto number = test_->kind == Kind::kDate ? read_time(given) : read_number(given);
      met |= number && compares(test_->compare, *number, std::get<double>(value));
    }
  }
  if (!test_->negated) return met;
  return !met && !(unknown && allow);
}

bool Condition::holds(Reading& reading, bool allow) const {
  const std::vector<std::string> given = values_of(*key_, tag_, reading);
  if (given.empty() && key_->of_upload && reading.question.context.of_upload) return allow;
  if (test_->kind == Kind::kNull)
    return std::any_of(values_.begin(), values_.end(), [&given](const Value& absent) {
      return (std::get<double>(absent) != 0) == given.empty();
    });
  if (given.empty()) {
    if (if_exists_ || over_ == Over::kAll) return true;
    return over_ != Over::kAny && test_->negated;
  }
  const bool all = over_ == Over::kAll || (over_ == Over::kValue && test_->negated);
  for (const std::string& value : given)
    if (value_holds(value, reading, allow) != all) return !all;
  return all;
}

bool Condition::narrows() const {
  if (!key_->narrows || test_->negated || if_exists_ || over_ == Over::kAll) return false;
  return std::all_of(values_.begin(), values_.end(), [](const Value& value) {
    if (const Pattern* pattern = std::get_if<Pattern>(&value)) return !has_wildcard(*pattern);
    const IpNetwork* network = std::get_if<IpNetwork>(&value);
    return network && network->bits >= (network->v6 ? kV6NarrowBits : kV4NarrowBits);
  });
}

}  // namespace covey
