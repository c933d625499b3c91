#include "store/policy/json_fault.h"

#include <algorithm>
#include <nlohmann/json.hpp>

namespace covey {
namespace {

using nlohmann::json;

constexpr size_t kShownMax = 20;  // characters of what was not expected

// Reads everything, keeps nothing, and remembers where it ended.
class FaultFinder final : public nlohmann::json_sax<json> {
 public:
  explicit FaultFinder(size_t size) : size_(size) {}
  bool null() override { return true; }
  bool boolean(bool) override { return true; }
  bool number_integer(number_integer_t) override { return true; }
  bool number_unsigned(number_unsigned_t) override { return true; }
  bool number_float(number_float_t, const string_t&) override { return true; }
  bool string(string_t&) override { return true; }
  bool binary(binary_t&) override { return true; }
  bool start_object(size_t) override { return true; }
  bool key(string_t&) override { return true; }
  bool end_object() override { return true; }
  bool start_array(size_t) override { return true; }
  bool end_array() override { return true; }
  bool parse_error(size_t position, const std::string& token,
                   const nlohmann::detail::exception&) override {
    // A text is read to its end before anybody minds it; of all else the token has more than
    // itself.
    const bool text = token.size() > 1 && token.starts_with('"') && token.ends_with('"');
    // The end counts as read, too, and its token is the last one before it.
    at = position > size_ ? size_ : position - std::min(position, text ? token.size() : 1);
    return false;
  }

  size_t at = 0;  // the first byte of what was not expected

 private:
  size_t size_;
};

bool is_space(char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; }

std::string reason(std::string_view text, size_t at) {
  if (at >= text.size()) return "unexpected end of document";
  std::string_view before = text.substr(0, at), rest = text.substr(at);
  while (!before.empty() && is_space(before.back())) before.remove_suffix(1);
  if (before.ends_with(',') && (rest[0] == '}' || rest[0] == ']'))
    return "trailing comma before the closing bracket";
  if (rest.starts_with("//") || rest.starts_with("/*") || rest[0] == '#')
    return "comments are not allowed in JSON";
  if (rest[0] == '\'') return "names and strings must be in double quotes";
  const size_t end = std::min(rest.find_first_of(" \t\r\n,:{}[]", 1), kShownMax);
  return "unexpected " + std::string(rest.substr(0, end));
}

}  // namespace

std::string json_fault(std::string_view text) {
  FaultFinder finder(text.size());
  if (json::sax_parse(text, &finder)) return {};
  const std::string_view before = text.substr(0, finder.at);
  const size_t line = 1 + static_cast<size_t>(std::count(before.begin(), before.end(), '\n'));
  const std::string_view in_line = before.substr(before.rfind('\n') + 1);
  const auto starts_character = [](char c) { return (c & 0xc0) != 0x80; };
  const auto column = 1 + std::count_if(in_line.begin(), in_line.end(), starts_character);
  return ": line " + std::to_string(line) + ", column " + std::to_string(column) + ": " +
         reason(text, finder.at);
}

}  // namespace covey
