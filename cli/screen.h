// Screen: the width and the colours of the text that `covey status` and `covey doctor` print.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace covey {

inline constexpr size_t kScreenColumnsMax = 100;

enum class Colour : uint8_t { kNone = 0, kRed = 31, kGreen = 32, kYellow = 33 };  // ANSI codes

struct Screen {
  size_t columns = kScreenColumnsMax;
  bool is_terminal = false;
  bool has_colours = false;

  // COLUMNS overrides the width, so that a script can get each message on one line.
  // Colours need a terminal, and are turned off by NO_COLOR and by TERM=dumb.
  static Screen of_standard_output();

  std::string painted(Colour colour, std::string_view text) const;
  // `label`, padded to `indent` columns, and `text` wrapped beside it. Control characters in the
  // text are replaced. A command at its end stays on one line, so that it can be copied.
  std::string paragraph(std::string_view label, size_t indent, std::string_view text,
                        Colour label_colour = Colour::kNone) const;
};

// The width of standard output, within what text can be laid out for. nullopt: it has none.
std::optional<size_t> terminal_columns();

// `text` broken at spaces, with a final newline. The caller has written `indent` columns of the
// first line.
std::string wrapped(std::string_view text, size_t indent, size_t columns);

}  // namespace covey
