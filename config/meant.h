// Settings as people write them where TOML wants them otherwise, and what they probably meant.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace covey {

// One `name = value` of a file that cannot be read as a whole. A list may go over several lines.
struct Statement {
  size_t line = 0;     // from 1
  std::string name;    // empty: it has none, as `[s3]`
  std::string value;   // without a comment
  bool equals = true;  // false: there is no `=` between them
};
std::vector<Statement> statements_in(std::string_view text);

// Values of TOML that `written` may stand for, the likeliest first; many of them fit no setting.
// `allowed` says what the setting takes: it quotes examples, or the words that are possible.
std::vector<std::string> likely_values(std::string_view written, std::string_view allowed);

// Whether it is host:port, where the host has an address, or a name that could have one.
bool may_resolve(std::string_view text);

// The part of `written` that looks like an address with four numbers and is none, as
// "192.168.1.300"; empty: there is none.
std::string impossible_address(std::string_view written);

}  // namespace covey
