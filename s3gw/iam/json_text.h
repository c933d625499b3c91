// Texts of JSON that a server elsewhere sent.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

namespace covey {

// Empty if `value` is no object, or has no text of that name.
inline std::string json_text(const nlohmann::json& value, const std::string& name) {
  const auto it = value.find(name);
  return it != value.end() && it->is_string() ? it->get<std::string>() : std::string();
}

}  // namespace covey
