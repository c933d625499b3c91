// One line of the table of settings. For config/ alone: toml++ is large.
#pragma once

#define TOML_EXCEPTIONS 0
#define TOML_HEADER_ONLY 1
#define TOML_ENABLE_FORMATTERS 0
#include <toml++/toml.h>

#include <functional>
#include <string_view>
#include <vector>

#include "config/config.h"

namespace covey {

struct Field {
  std::function<bool(const toml::node&, Config&)> take;  // false: not allowed
  std::function<bool(const Config&, const Config&)> same;
};
struct Setting {
  std::string_view name;  // with its table: "s3_listen"
  std::string_view allowed;
  Field field;
  Field tolerated = {};  // if set: takes what `field` refuses, with a warning
};
const std::vector<Setting>& settings();
// nullptr: there is none.
const Setting* find_setting(std::string_view name);

}  // namespace covey
