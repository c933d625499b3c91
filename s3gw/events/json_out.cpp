#include "s3gw/events/json_out.h"

#include "s3gw/ops/text.h"

namespace covey {
namespace {

// The length of the character that `text` begins with; 0: it is no UTF-8.
// REQUIRES: the first byte is not ASCII.
size_t character_bytes(std::string_view text) {
  const auto first = static_cast<unsigned char>(text.front());
  const size_t size = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  return size <= text.size() && is_utf8(text.substr(0, size)) ? size : 0;
}

}  // namespace

void append_json_text(std::string& out, std::string_view text) {
  static constexpr char kDigits[] = "0123456789abcdef";
  out.push_back('"');
  size_t copied = 0;
  for (size_t at = 0; at < text.size();) {
    const auto byte = static_cast<unsigned char>(text[at]);
    const bool escaped = byte < 0x20 || byte == '"' || byte == '\\';
    const size_t plain = byte >= 0x80 ? character_bytes(text.substr(at)) : escaped ? 0 : 1;
    if (plain > 0) {
      at += plain;
      continue;
    }
    out.append(text.substr(copied, at - copied));
    if (byte >= 0x80) {
      out.append("\\ufffd");
    } else if (byte < 0x20) {
      out.append("\\u00").append({kDigits[byte >> 4], kDigits[byte & 15]});
    } else {
      out.append({'\\', text[at]});
    }
    copied = ++at;
  }
  out.append(text.substr(copied));
  out.push_back('"');
}

}  // namespace covey
