// The text of --help, and what is said of a word that is no command or option. Pure.
#pragma once

#include <string>

#include "cli/manual.h"

namespace covey {

// `path`: "covey key create". Only examples may be wider than `columns`.
std::string help_text(const std::string& path, const CommandText& command, size_t columns);
// The command with all below it.
std::string help_json(const CommandText& command);

// "there is no command `ls`; did you mean `list`?"
std::string no_such_command(const CommandText& group, const std::string& word);
std::string no_such_option(const CommandText& command, std::string word);

}  // namespace covey
