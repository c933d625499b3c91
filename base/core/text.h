// Small operations on ASCII text. None depends on the locale.
#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey {

inline std::string lower(std::string_view text) {
  std::string out(text);
  for (char& c : out)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  return out;
}

inline std::string upper(std::string_view text) {
  std::string out(text);
  for (char& c : out)
    if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
  return out;
}

// -1: no hexadecimal digit.
constexpr int hex_digit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  return -1;
}

constexpr bool is_alnum(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

// Whether `text` has 1 to `bytes_max` characters, each a letter, a digit or one of `others`.
inline bool is_word(std::string_view text, std::string_view others, size_t bytes_max = SIZE_MAX) {
  auto fits = [others](char c) { return is_alnum(c) || others.find(c) != std::string_view::npos; };
  return !text.empty() && text.size() <= bytes_max && std::ranges::all_of(text, fits);
}

inline std::string_view trim(std::string_view text, std::string_view blanks = " \t") {
  const size_t first = text.find_first_not_of(blanks);
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(blanks) - first + 1);
}

inline std::string_view trim_space(std::string_view text) { return trim(text, " \t\r\n"); }

// Removes the first item and its separator from `list`, and returns the item. It may be empty.
inline std::string_view take_item(std::string_view& list, char separator) {
  const size_t end = list.find(separator);
  const std::string_view item = list.substr(0, end);
  list.remove_prefix(end == std::string_view::npos ? list.size() : end + 1);
  return item;
}

// Allocates once, unlike a chain of `+`.
inline std::string concat(std::initializer_list<std::string_view> parts) {
  size_t size = 0;
  for (const std::string_view part : parts) size += part.size();
  std::string text(size, '\0');
  char* to = text.data();
  for (const std::string_view part : parts) to += part.copy(to, part.size());
  return text;
}

// `words` are separated by single spaces.
inline bool has_word(std::string_view words, std::string_view word) {
  while (!words.empty())
    if (take_item(words, ' ') == word) return true;
  return false;
}

// Empty items at the front are left out.
inline std::string joined(const std::vector<std::string>& items, std::string_view between = ", ") {
  std::string text;
  for (const std::string& item : items) text.append(text.empty() ? "" : between).append(item);
  return text;
}

// Digits only, after a '-' if T is signed. nullopt: anything else, or too large for T.
template <class T = uint64_t, int Base = 10>
std::optional<T> parse_number(std::string_view text) {
  T value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, Base);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

}  // namespace covey
