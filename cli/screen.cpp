#include "cli/screen.h"

#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "base/core/text.h"
#include "cli/terminal_text.h"

namespace covey {
namespace {

constexpr size_t kScreenColumnsMin = 50;
constexpr std::string_view kAdvisedPrograms =
    "covey systemctl journalctl timedatectl dmesg sudo chmod chown chattr mount ufw echo rm df "
    "ping aws openssl";

// Advice has the form "some words: a command". Returns the command's offset, or npos.
size_t command_offset(std::string_view text) {
  for (size_t at = 0; at != std::string_view::npos;) {
    std::string_view rest = text.substr(at);
    if (has_word(kAdvisedPrograms, take_item(rest, ' '))) return at;
    at = text.find(": ", at);
    if (at != std::string_view::npos) at += 2;
  }
  return std::string_view::npos;
}

std::string_view environment_value(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

}  // namespace

std::optional<size_t> terminal_columns() {
  winsize window{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) != 0 || window.ws_col == 0) return std::nullopt;
  return std::clamp<size_t>(window.ws_col, kScreenColumnsMin, kScreenColumnsMax);
}

std::string wrapped(std::string_view text, size_t indent, size_t columns) {
  std::string out;
  for (size_t used = indent; !text.empty();) {
    const std::string_view word = take_item(text, ' ');
    if (!out.empty() && used + 1 + word.size() > columns)
      out += "\n" + std::string(indent, ' '), used = indent;
    else if (!out.empty())
      out += ' ', ++used;
    out += word, used += word.size();
  }
  return out + "\n";
}

Screen Screen::of_standard_output() {
  const bool is_terminal = ::isatty(STDOUT_FILENO) == 1;
  const std::optional<size_t> chosen = parse_number<size_t>(environment_value("COLUMNS"));
  return {.columns = chosen ? std::max(*chosen, kScreenColumnsMin)
                            : terminal_columns().value_or(kScreenColumnsMax),
          .is_terminal = is_terminal,
          .has_colours = is_terminal && environment_value("NO_COLOR").empty() &&
                         environment_value("TERM") != "dumb"};
}

std::string Screen::painted(Colour colour, std::string_view text) const {
  if (!has_colours || colour == Colour::kNone) return std::string(text);
  return fmt::format("\033[{}m{}\033[0m", static_cast<int>(colour), text);
}

std::string Screen::paragraph(std::string_view label, size_t indent, std::string_view text,
                              Colour label_colour) const {
  const std::string safe = terminal_text(std::string(text));
  const std::string out =
      painted(label_colour, label) + std::string(indent - std::min(indent, label.size()), ' ');
  const size_t command = command_offset(safe);
  if (indent + safe.size() <= columns || command == 0) return out + safe + "\n";
  // What only begins like a command, and fits no line, is wrapped like any text.
  if (command == std::string::npos || indent + safe.size() - command > kScreenColumnsMax)
    return out + wrapped(safe, indent, columns);
  return out + wrapped(safe.substr(0, command - 1), indent, columns) + std::string(indent, ' ') +
         safe.substr(command) + "\n";
}

}  // namespace covey
