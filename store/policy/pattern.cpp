#include "store/policy/pattern.h"

#include <algorithm>

namespace covey {
namespace {

bool is_wildcard(char c) { return c == kAnyText || c == kAnyCharacter; }

// Where the next character begins.
size_t after_character(std::string_view text, size_t at) {
  ++at;
  while (at < text.size() && (static_cast<unsigned char>(text[at]) & 0xc0) == 0x80) ++at;
  return at;
}

// "aws:username, 'nobody'": a key, and what stands for it where it has no value.
Result<Pattern::Variable> read_variable(std::string_view inside, size_t at) {
  Pattern::Variable variable;
  variable.at = at;
  const size_t comma = inside.find(',');
  variable.key = trim(inside.substr(0, comma), " ");
  if (comma != std::string_view::npos) {
    std::string_view otherwise = trim(inside.substr(comma + 1), " ");
    if (otherwise.size() < 2 || !otherwise.starts_with('\'') || !otherwise.ends_with('\''))
      return fail(ErrorCode::kInvalid,
                  "The default value of a policy variable must be in single quotes: ${" +
                      std::string(inside) + "}");
    variable.otherwise = otherwise.substr(1, otherwise.size() - 2);
  }
  return variable;
}

}  // namespace

Result<Pattern> read_pattern(std::string_view text, bool wildcards, bool variables) {
  Pattern pattern;
  for (size_t i = 0; i < text.size(); ++i) {
    if (variables && text.substr(i).starts_with("${")) {
      const size_t end = text.find('}', i);
      if (end == std::string_view::npos)
        return fail(ErrorCode::kInvalid, "Unterminated policy variable: " + std::string(text));
      const std::string_view inside = text.substr(i + 2, end - i - 2);
      if (inside == "*" || inside == "?" || inside == "$") {
        pattern.text += inside;
      } else {
        TRY(Pattern::Variable variable, read_variable(inside, pattern.text.size()));
        pattern.variables.push_back(std::move(variable));
      }
      i = end;
    } else if (wildcards && text[i] == '*') {
      pattern.text.push_back(kAnyText);
    } else {
      pattern.text.push_back(wildcards && text[i] == '?' ? kAnyCharacter : text[i]);
    }
  }
  return pattern;
}

std::optional<std::string> Pattern::filled(const ValueOf& value_of) const {
  std::string out;
  size_t at = 0;
  for (const Variable& variable : variables) {
    auto value = value_of(variable.key);
    if (!value) value = variable.otherwise;
    // A header may hold any bytes: none of them becomes a wildcard.
    if (!value || std::any_of(value->begin(), value->end(), is_wildcard)) return std::nullopt;
    out.append(text, at, variable.at - at).append(*value);
    at = variable.at;
  }
  return out.append(text, at);
}

std::string Pattern::widest() const {
  std::string out;
  size_t at = 0;
  for (const Variable& variable : variables) {
    out.append(text, at, variable.at - at).push_back(kAnyText);
    at = variable.at;
  }
  return out.append(text, at);
}

bool matches(std::string_view pattern, std::string_view text, size_t& steps) {
  constexpr size_t kNone = std::string_view::npos;
  size_t p = 0, t = 0;
  size_t behind = kNone,
         from = 0;  // the last * was before `behind`, and took the text up to `from`
  while (steps > 0) {
    --steps;
    if (p < pattern.size() && pattern[p] == kAnyText) {
      if (++p == pattern.size()) return true;
      behind = p, from = t;
    } else if (t == text.size()) {
      return p == pattern.size();
    } else if (p < pattern.size() && pattern[p] == kAnyCharacter) {
      ++p, t = after_character(text, t);
    } else if (p < pattern.size() && pattern[p] == text[t]) {
      ++p, ++t;
    } else if (behind == kNone) {
      return false;
    } else {
      p = behind, t = from = after_character(text, from);
    }
  }
  return false;
}

bool matches_below(std::string_view pattern, std::string_view begin) {
  // at[i]: what was read so far can match the pattern's first i bytes.
  std::vector<bool> at(pattern.size() + 1), next(pattern.size() + 1);
  auto skip = [&pattern](std::vector<bool>& places) {  // a * may stand for nothing
    for (size_t i = 0; i < pattern.size(); ++i)
      if (places[i] && pattern[i] == kAnyText) places[i + 1] = true;
  };
  at[0] = true;
  skip(at);
  for (char c : begin) {
    std::fill(next.begin(), next.end(), false);
    for (size_t i = 0; i < pattern.size(); ++i) {
      if (!at[i]) continue;
      if (pattern[i] == kAnyText) next[i] = true;
      if (pattern[i] == c || pattern[i] == kAnyCharacter) next[i + 1] = true;
    }
    skip(next);
    at.swap(next);
  }
  return std::find(at.begin(), at.end() - 1, true) != at.end() - 1;
}

}  // namespace covey
