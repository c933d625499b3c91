// One line of the table of settings. For config/ alone: toml++ is large.
#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include "config/config.h"
#include "config/toml.h"

namespace covey {

struct Field {
  std::function<bool(const toml::node&, Config&)> take;  // false: not allowed
  std::function<bool(const Config&, const Config&)> same;
  std::function<void(const Config& from, Config& to)> copy;  // for a reload
};
struct Setting {
  struct Value {
    std::string_view toml;
    bool is_default;  // else an example: the setting is unset by default
  };
  enum class Needs : uint8_t { kRestart, kReload };  // for a running node to use a change

  std::string_view name;
  Value shown;
  Needs needs;
  std::string_view help;
  std::string_view allowed;
  Field field;
  Field tolerated = {};  // if set: takes what `field` refuses, with a warning
};
struct SettingGroup {
  std::string_view title;
  std::vector<Setting> settings;
};
const std::vector<SettingGroup>& setting_groups();
const std::vector<Setting>& settings();
// nullptr: there is none.
const Setting* find_setting(std::string_view name);

}  // namespace covey
