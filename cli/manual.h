// The man pages, and completion for bash, zsh and fish, made from the same texts as --help.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace covey {

struct OptionText {
  std::vector<std::string> names;  // with their dashes; empty: a positional argument
  std::string value;               // its name in a usage line; empty: a flag
  std::string help;
  bool required = false;
};

struct CommandText {
  std::string name;
  std::string help;
  std::string footer;
  std::vector<OptionText> options;
  std::vector<CommandText> commands;
  std::string topic = {};  // its heading in the --help of its group
};

// roff for section 1. `version` stands in the footer.
std::string man_page(const CommandText& root, std::string_view version);
// roff for section 5: the settings file as `covey init` writes it.
std::string settings_page(std::string_view settings, std::string_view version);

// A script that the shell reads. Empty for another shell than "bash", "zsh" and "fish".
std::string completion(const CommandText& root, std::string_view shell);

}  // namespace covey
