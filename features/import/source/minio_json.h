// Reads JSON from another store, in which any value may have any type.
#pragma once

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "s3gw/iam/json_text.h"

namespace covey {

// Null: it is no JSON, or so deep or so large that it could exhaust the stack or the memory.
inline nlohmann::json parse_foreign(std::string_view text) {
  constexpr int kDepthMax = 16, kValuesMax = 1'000'000;
  int depth = 0, values = 0;
  bool in_text = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (in_text && c == '\\') ++i;
    if (c == '"') in_text = !in_text;
    if (in_text) continue;
    if (c == '[' || c == '{') ++depth, ++values;
    if (c == ']' || c == '}') --depth;
    if (c == ',') ++values;
    if (depth > kDepthMax || values > kValuesMax) return {};
  }
  nlohmann::json value = nlohmann::json::parse(text, nullptr, false);
  if (value.is_discarded()) return {};
  return value;
}

// Null: `object` has no such field, or is no object.
inline const nlohmann::json& foreign_field(const nlohmann::json& object, std::string_view name) {
  static const nlohmann::json kAbsent;
  const auto found = object.find(name);
  return found == object.end() ? kAbsent : *found;
}

// A value or an array of values, each as text. Sorted, because MinIO writes sets in any order.
inline std::vector<std::string> foreign_texts(const nlohmann::json& value) {
  std::vector<std::string> texts;
  if (value.is_null()) return texts;
  for (const nlohmann::json& one : value.is_array() ? value : nlohmann::json::array({value}))
    texts.push_back(one.is_string() ? one.get<std::string>() : one.dump());
  std::sort(texts.begin(), texts.end());
  return texts;
}

// A name from the other store in a sentence for people: short, and without control characters.
inline std::string foreign_name(std::string_view name) {
  constexpr size_t kBytesMax = 200;
  const nlohmann::json text = std::string(name.substr(0, kBytesMax));
  const std::string quoted = text.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  return quoted.substr(1, quoted.size() - 2);
}

}  // namespace covey
