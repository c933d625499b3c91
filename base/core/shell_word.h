// Quoting for commands that are printed for the user to run.
#pragma once

#include <string>

#include "base/core/text.h"

namespace covey {

inline std::string shell_word(const std::string& text) {
  if (is_word(text, "/,:.-_+=@")) return text;
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

}  // namespace covey
