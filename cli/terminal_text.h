// Text of users in a terminal.
#pragma once

#include <string>
#include <string_view>

#include "s3gw/http/header_text.h"

namespace covey {

// The bytes of the C1 control or of the control of writing direction that begins `text`, or 0.
inline size_t unicode_control_bytes(std::string_view text) {
  const std::string_view two = text.substr(0, 2), three = text.substr(0, 3);
  if ((two >= "\xc2\x80" && two <= "\xc2\x9f") || two == "\xd8\x9c") return 2;
  const bool directs = (three >= "\xe2\x80\x8e" && three <= "\xe2\x80\x8f") ||
                       (three >= "\xe2\x80\xaa" && three <= "\xe2\x80\xae") ||
                       (three >= "\xe2\x81\xa6" && three <= "\xe2\x81\xa9");
  return directs ? 3 : 0;
}

// Names come from clients: nothing in them may steer the terminal.
inline std::string terminal_text(std::string text) {
  for (char& c : text)
    if (is_control(c) || c == '\t') c = '?';
  for (size_t at = 0; at < text.size(); ++at)
    if (const size_t bytes = unicode_control_bytes(std::string_view(text).substr(at)))
      text.replace(at, bytes, 1, '?');
  return text;
}

}  // namespace covey
