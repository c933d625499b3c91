// The characters of header names and values (RFC 9110, sections 5.1 and 5.5).
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

#include "base/core/text.h"

namespace covey {

// Control characters but the tab: no header's value has them.
constexpr bool is_control(char c) {
  auto byte = static_cast<unsigned char>(c);
  return (byte < 0x20 && byte != '\t') || byte == 0x7f;
}

// Each character of header names in lower case; 0: no name may have it.
inline constexpr std::array<char, 256> kNameChars = [] {
  std::array<char, 256> lower{};
  for (unsigned char c = '0'; c <= '9'; ++c) lower[c] = static_cast<char>(c);
  for (unsigned char c = 'a'; c <= 'z'; ++c) lower[c] = lower[c - 32] = static_cast<char>(c);
  for (char c : std::string_view("!#$%&'*+-.^_`|~")) lower[static_cast<unsigned char>(c)] = c;
  return lower;
}();

inline bool is_header_name(std::string_view name) {
  return !name.empty() && std::all_of(name.begin(), name.end(), [](char c) {
    return kNameChars[static_cast<unsigned char>(c)] != 0;
  });
}

}  // namespace covey
