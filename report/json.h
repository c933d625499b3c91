// Small helpers over nlohmann::json that never throw.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "base/core/result.h"
#include "s3gw/http/http.h"

namespace covey {

using Json = nlohmann::ordered_json;

std::string dump(const Json& json);
// Null unless `text` is JSON.
Json parse_json(std::string_view text);
inline std::string text_of(const Json& json, const char* name, std::string fallback = {}) {
  auto it = json.find(name);
  return it != json.end() && it->is_string() ? it->get<std::string>() : fallback;
}
inline uint64_t number_of(const Json& json, const char* name, uint64_t fallback = 0) {
  auto it = json.find(name);
  return it != json.end() && it->is_number_unsigned() ? it->get<uint64_t>() : fallback;
}
inline bool flag_of(const Json& json, const char* name, bool fallback = false) {
  auto it = json.find(name);
  return it != json.end() && it->is_boolean() ? it->get<bool>() : fallback;
}
// The member `name`; null if it is missing.
inline Json part_of(const Json& json, const char* name) {
  auto it = json.find(name);
  return it != json.end() ? *it : Json();
}

}  // namespace covey
