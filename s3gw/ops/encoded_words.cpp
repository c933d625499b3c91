#include "s3gw/ops/encoded_words.h"

#include <algorithm>

#include "s3gw/ops/text.h"
#include "store/objects/model/digest.h"

namespace covey {

// A word has at most 75 characters (RFC 2047, section 2), 12 of them are "=?UTF-8?Q?" and "?=".
static constexpr size_t kWordTextMax = 75 - 12;

static bool plain(char c) { return (c >= 0x20 && c < 0x7f) || c == '\t'; }

static std::string utf8_of_latin1(std::string_view text) {
  std::string out;
  for (char ch : text) {
    auto c = static_cast<unsigned char>(ch);
    if (c < 0x80) {
      out.push_back(ch);
    } else {
      out.push_back(static_cast<char>(0xc0 | c >> 6));
      out.push_back(static_cast<char>(0x80 | (c & 0x3f)));
    }
  }
  return out;
}

static std::string q_encoded(std::string_view text) {
  static constexpr char kDigits[] = "0123456789ABCDEF";
  std::string out;
  for (char ch : text) {
    if (ch == ' ') {
      out.push_back('_');
    } else if (plain(ch) && ch != '=' && ch != '?' && ch != '_' && ch != '\t') {
      out.push_back(ch);
    } else {
      auto c = static_cast<unsigned char>(ch);
      out.append({'=', kDigits[c >> 4], kDigits[c & 15]});
    }
  }
  return out;
}

std::string encoded_words(std::string_view value) {
  auto ascii = static_cast<size_t>(std::count_if(value.begin(), value.end(), plain));
  if (ascii == value.size()) return std::string(value);
  bool quoted = ascii > value.size() - ascii;
  std::string text = is_utf8(value) ? std::string(value) : utf8_of_latin1(value);
  std::string out, word;  // word: the encoded text of the one being made
  size_t begin = 0;
  for (size_t at = 0; at < text.size();) {
    size_t end = at + 1;  // of a character: a word never ends inside one
    while (end < text.size() && (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) ++end;
    std::string_view longer = std::string_view(text).substr(begin, end - begin);
    std::string encoded =
        quoted ? word + q_encoded(longer.substr(at - begin)) : base64_encode(longer);
    if (encoded.size() > kWordTextMax) {
      out.append(quoted ? "=?UTF-8?Q?" : "=?UTF-8?B?").append(word).append("?= ");
      word.clear();
      begin = at;
      continue;
    }
    word = std::move(encoded);
    at = end;
  }
  return out.append(quoted ? "=?UTF-8?Q?" : "=?UTF-8?B?").append(word).append("?=");
}

}  // namespace covey
