#include "features/find/admin/decoded_words.h"

#include <optional>

#include "base/core/text.h"
#include "store/objects/model/digest.h"

namespace covey {
namespace {

std::optional<std::string> decode_q(std::string_view text) {
  std::string bytes;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '=') {
      bytes += text[at] == '_' ? ' ' : text[at];
      continue;
    }
    const auto byte = parse_number<uint8_t, 16>(text.substr(at + 1, 2));
    if (!byte || at + 2 >= text.size()) return std::nullopt;
    bytes += static_cast<char>(*byte), at += 2;
  }
  return bytes;
}

std::optional<std::string> decode_b(std::string_view text) {
  return base64_decode(text, (text.find_last_not_of('=') + 1) * 3 / 4);
}

std::string latin1_to_utf8(std::string_view bytes) {
  std::string text;
  for (const unsigned char byte : bytes) {
    if (byte >= 0x80) text += static_cast<char>(0xc0 | byte >> 6);
    text += static_cast<char>(byte >= 0x80 ? byte & 0xbf : byte);
  }
  return text;
}

// If `value` begins with a valid "=?CHARSET?ENCODING?TEXT?=", removes it and returns its text.
std::optional<std::string> take_encoded_word(std::string_view& value) {
  if (!value.starts_with("=?")) return std::nullopt;
  std::string_view rest = value.substr(2);
  const std::string charset = lower(take_item(rest, '?')), encoding = lower(take_item(rest, '?'));
  const std::string_view encoded = take_item(rest, '?');
  if (!rest.starts_with('=') || !has_word("utf-8 us-ascii iso-8859-1", charset) ||
      !has_word("b q", encoding))
    return std::nullopt;
  const std::optional<std::string> bytes = encoding == "b" ? decode_b(encoded) : decode_q(encoded);
  if (!bytes) return std::nullopt;
  value = rest.substr(1);
  return charset == "iso-8859-1" ? latin1_to_utf8(*bytes) : *bytes;
}

}  // namespace

std::string decoded_words(std::string_view value) {
  std::string text;
  size_t word_end = std::string::npos;
  while (!value.empty()) {
    const std::optional<std::string> word = take_encoded_word(value);
    if (!word) {
      text += value.front(), value.remove_prefix(1);
      continue;
    }
    // White space between two words is not part of the text.
    if (word_end < text.size() && trim(std::string_view(text).substr(word_end)).empty())
      text.resize(word_end);
    word_end = text.append(*word).size();
  }
  return text;
}

}  // namespace covey
