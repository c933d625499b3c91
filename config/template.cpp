#include <fmt/format.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>

#include "config/setting.h"

namespace covey {
namespace {

constexpr size_t kCommentColumns = 100;

std::string comment(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const size_t end =
        text.size() + 2 <= kCommentColumns ? text.size() : text.rfind(' ', kCommentColumns - 2);
    out += fmt::format("# {}\n", text.substr(0, end));
    text.remove_prefix(std::min(end, text.size() - 1) + 1);
  }
  return out;
}

}  // namespace

std::string toml_text(const std::string& text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    const bool control = static_cast<unsigned char>(c) < ' ' || c == 0x7f;
    out += control ? fmt::format("\\u{:04x}", static_cast<unsigned>(c)) : std::string(1, c);
  }
  return out + "\"";
}

std::string toml_list(const std::vector<std::string>& texts) {
  std::string out;
  for (const std::string& text : texts) out += (out.empty() ? "" : ", ") + toml_text(text);
  return "[" + out + "]";
}

std::string toml_text_or_list(const std::vector<std::string>& texts) {
  return texts.size() == 1 ? toml_text(texts.front()) : toml_list(texts);
}

std::string config_template() {
  std::string out = comment(
      "Covey configuration file. Commented-out settings show their defaults unless marked as "
      "examples. See docs/reference/settings.md.");
  for (const SettingGroup& group : setting_groups()) {
    out += fmt::format("\n# ---- {}\n", group.title);
    for (const Setting& one : group.settings) {
      out += comment(fmt::format("{}{}", one.help, one.shown.is_default ? "" : " For example:"));
      out += fmt::format("#{} = {}\n", one.name, one.shown.toml);
    }
  }
  return out;
}

std::string settings_reference() {
  std::string out;
  for (const SettingGroup& group : setting_groups()) {
    out += fmt::format("\n## {}\n\n", group.title);
    out += "| setting | default | meaning | values | requires |\n|---|---|---|---|---|\n";
    for (const Setting& one : group.settings)
      out += fmt::format("| `{}` | {}`{}` | {} | {} | {} |\n", one.name,
                         one.shown.is_default ? "" : "unset; example: ", one.shown.toml, one.help,
                         one.allowed, one.needs == Setting::Needs::kReload ? "reload" : "restart");
  }
  return out;
}

// If kServiceConfig is a link, its target keeps its own name: relative paths in the file would lead
// to other folders.
static std::string usual_name(std::string file) {
  namespace fs = std::filesystem;
  const fs::path service = kServiceConfig;
  std::error_code error;
  if (file.ends_with('/') || fs::is_directory(file, error))
    file = fs::path(file) / service.filename();
  const fs::path given = fs::absolute(file, error);
  const bool same_place = given.filename() == service.filename() &&
                          fs::equivalent(given.parent_path(), service.parent_path(), error);
  return same_place || fs::weakly_canonical(given, error) == service ? kServiceConfig : file;
}

std::string find_config(const std::string& given) {
  if (!given.empty()) return usual_name(given);
  if (const char* env = std::getenv("COVEY_CONFIG"); env && *env) return usual_name(env);
  if (::access("covey.toml", F_OK) == 0) return usual_name("covey.toml");
  return kServiceConfig;
}

}  // namespace covey
