#include "base/os/saved_text.h"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <optional>

#include "base/core/human.h"

namespace covey {
namespace {

constexpr std::string_view kByteOrderMark = "\ufeff";
constexpr std::string_view kBlanks[] = {" ",      "\t",     "\r",     "\n",
                                        "\u00a0", "\u200b", "\u202f", kByteOrderMark};

void append_utf8(std::string& text, uint32_t point) {
  constexpr uint32_t kLeads[] = {0x00, 0xc0, 0xe0, 0xf0};
  int more = point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
  text += static_cast<char>(kLeads[more] | point >> (6 * more));
  while (more-- > 0) text += static_cast<char>(0x80 | (point >> (6 * more) & 0x3f));
}

// nullopt: a character is cut off. REQUIRES: is_utf16(bytes).
std::optional<std::string> utf8_of_utf16(std::string_view bytes) {
  if (bytes.size() % 2 != 0) return std::nullopt;
  const size_t high = bytes[0] == '\xfe' || bytes[0] == '\0' ? 0 : 1;
  const auto unit_at = [&](size_t at) -> uint32_t {
    if (at == bytes.size()) return 0;
    return static_cast<uint8_t>(bytes[at + high]) << 8 | static_cast<uint8_t>(bytes[at + 1 - high]);
  };
  std::string text;
  for (size_t at = 0; at < bytes.size(); at += 2) {
    uint32_t point = unit_at(at);
    if ((point & 0xf800) == 0xd800) {
      const uint32_t second = unit_at(at += 2);
      if (point >= 0xdc00 || (second & 0xfc00) != 0xdc00) return std::nullopt;
      point = 0x10000 + ((point & 0x3ff) << 10 | (second & 0x3ff));
    }
    append_utf8(text, point);
  }
  return text;
}

}  // namespace

bool is_utf16(std::string_view bytes) {
  return bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff") ||
         (bytes.size() >= 2 && (bytes[0] == '\0') != (bytes[1] == '\0'));
}

std::string decode_saved_text(std::string_view bytes) {
  std::string text(bytes);
  if (is_utf16(bytes)) text = utf8_of_utf16(bytes).value_or(text);
  while (text.starts_with(kByteOrderMark)) text.erase(0, kByteOrderMark.size());
  return text;
}

std::string_view trim_blanks(std::string_view text) {
  for (size_t before = 0; before != text.size();) {
    before = text.size();
    for (const std::string_view blank : kBlanks) {
      if (text.starts_with(blank)) text.remove_prefix(blank.size());
      if (text.ends_with(blank)) text.remove_suffix(blank.size());
    }
  }
  return text;
}

Result<std::string> read_saved_text(const std::string& path, size_t bytes_max) {
  std::ifstream file(path, std::ios::binary);
  std::string bytes(bytes_max + 1, '\0');
  if (file) file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  if (!file.is_open() || file.bad())
    return fail(ErrorCode::kInvalid, fmt::format("cannot read {}: {}", path, std::strerror(errno)));
  bytes.resize(static_cast<size_t>(file.gcount()));
  if (bytes.size() > bytes_max)
    return fail(ErrorCode::kInvalid,
                fmt::format("{} is larger than {}", path, human_size(bytes_max)));
  return decode_saved_text(bytes);
}

}  // namespace covey
