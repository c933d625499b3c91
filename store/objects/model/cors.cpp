#include "store/objects/model/cors.h"

#include <algorithm>
#include <cctype>

#include "base/core/text.h"

namespace covey {
namespace {

constexpr char kId = 'r', kMethod = 'm', kOrigin = 'o', kHeader = 'h', kExposed = 'e', kAge = 'a';

bool same_letter(char a, char b) {
  return std::tolower(static_cast<unsigned char>(a)) == std::tolower(static_cast<unsigned char>(b));
}
bool same(std::string_view a, std::string_view b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), same_letter);
}

// `pattern` has at most one `*`, which stands for anything. Case counts for origins, not for
// headers.
bool matches_pattern(std::string_view pattern, std::string_view text, bool any_case) {
  auto equal = [any_case](std::string_view a, std::string_view b) {
    return any_case ? same(a, b) : a == b;
  };
  const size_t star = pattern.find('*');
  if (star == std::string_view::npos) return equal(pattern, text);
  const std::string_view begin = pattern.substr(0, star), end = pattern.substr(star + 1);
  return text.size() >= begin.size() + end.size() && equal(text.substr(0, begin.size()), begin) &&
         equal(text.substr(text.size() - end.size()), end);
}

bool any_matches(const std::vector<std::string>& patterns, std::string_view text, bool any_case) {
  return std::any_of(patterns.begin(), patterns.end(), [&](const std::string& pattern) {
    return matches_pattern(pattern, text, any_case);
  });
}

void add_line(std::string& out, char what, std::string_view value) {
  out.push_back(what);
  out.append(value).push_back('\n');
}

}  // namespace

CorsRules load_cors(std::string_view stored) {
  CorsRules rules;
  while (!stored.empty()) {
    const std::string_view line = take_item(stored, '\n');
    if (line.empty()) return {};
    const std::string_view value = line.substr(1);
    if (line[0] == kId) rules.emplace_back().id = value;
    if (rules.empty()) return {};
    CorsRule& rule = rules.back();
    switch (line[0]) {
      case kId: break;
      case kMethod: rule.methods.emplace_back(value); break;
      case kOrigin: rule.origins.emplace_back(value); break;
      case kHeader: rule.headers.emplace_back(value); break;
      case kExposed: rule.exposed.emplace_back(value); break;
      case kAge: rule.max_age_seconds = parse_number(value).value_or(0); break;
      default: return {};
    }
  }
  return rules;
}

std::string save_cors(const CorsRules& rules) {
  std::string out;
  for (const CorsRule& rule : rules) {
    add_line(out, kId, rule.id);
    for (const std::string& method : rule.methods) add_line(out, kMethod, method);
    for (const std::string& origin : rule.origins) add_line(out, kOrigin, origin);
    for (const std::string& header : rule.headers) add_line(out, kHeader, header);
    for (const std::string& header : rule.exposed) add_line(out, kExposed, header);
    if (rule.max_age_seconds) add_line(out, kAge, std::to_string(*rule.max_age_seconds));
  }
  return out;
}

const CorsRule* find_cors_rule(const CorsRules& rules, std::string_view origin,
                               std::string_view method, const std::vector<std::string>& headers) {
  for (const CorsRule& rule : rules) {
    const bool allowed =
        any_matches(rule.origins, origin, false) &&
        std::find(rule.methods.begin(), rule.methods.end(), method) != rule.methods.end() &&
        std::all_of(headers.begin(), headers.end(), [&rule](const std::string& header) {
          return any_matches(rule.headers, header, true);
        });
    if (allowed) return &rule;
  }
  return nullptr;
}

std::string_view allowed_origin(const CorsRule& rule, std::string_view origin) {
  const bool any = std::find(rule.origins.begin(), rule.origins.end(), "*") != rule.origins.end();
  return any ? "*" : origin;
}

}  // namespace covey
