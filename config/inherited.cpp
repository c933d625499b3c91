// The settings that a node takes from the cluster that it joins.
#include "base/core/text.h"
#include "config/config.h"

namespace covey {

// Restrictions come first, because the answer to an invitation has limited space.
static std::vector<SettingValue> inheritable_values(const Config& config) {
  auto flag = [](bool on) { return on ? "true" : "false"; };
  return {{"ignore_acls", flag(config.ignore_acls)},
          {"new_buckets", toml_text(config.new_buckets)},
          {"region", toml_text(config.region)},
          {"any_region", flag(config.any_region)},
          {"any_role", flag(config.any_role)},
          {"s3_domain", toml_text(config.s3_domain)},
          {"cors_origins", toml_list(config.cors_origins)}};
}

std::vector<SettingValue> inherited_settings(const Config& config) {
  std::vector<SettingValue> values = inheritable_values(config);
  for (const SettingValue& preset : inheritable_values(Config())) std::erase(values, preset);
  return values;
}

std::vector<SettingValue> read_inherited_settings(std::string_view lines) {
  std::vector<SettingValue> values;
  while (!lines.empty())
    if (const Result<Config> one = parse_config(take_item(lines, '\n'), "the invitation"))
      for (SettingValue& value : inherited_settings(*one)) values.push_back(std::move(value));
  return values;
}

}  // namespace covey
