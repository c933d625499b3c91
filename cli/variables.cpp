#include "cli/variables.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "base/core/text.h"
#include "base/os/saved_text.h"
#include "cli/client.h"

namespace covey {

bool may_exist(const std::string& path) {
  return ::access(path.c_str(), F_OK) == 0 || (errno != ENOENT && errno != ENOTDIR);
}

Variables::Variables() {
  for (char** entry = environ; *entry != nullptr; ++entry) {
    std::string_view value = *entry;
    const std::string_view name = take_item(value, '=');
    values_.emplace(name, value);
  }
}

std::string Variables::get(std::initializer_list<std::string> names) {
  read_.insert(names);
  for (const std::string& name : names)
    if (const auto found = values_.find(name); found != values_.end() && !found->second.empty())
      return found->second;
  return {};
}

std::vector<std::string> Variables::list(const std::string& name) {
  std::string text = get({name});
  std::ranges::replace(text, ' ', ',');
  std::vector<std::string> items;
  for (std::string_view rest = text; !rest.empty();)
    if (const std::string_view item = take_item(rest, ','); !item.empty()) items.emplace_back(item);
  return items;
}

Status Variables::load_secret(const std::string& name, const std::string& file_variable) {
  constexpr size_t kFileBytesMax = 4096;
  std::string file = get({file_variable});
  if (file.empty()) return {};
  if (!file.starts_with('/') && !may_exist(file)) file.insert(0, kDockerSecrets);
  const Result<std::string> text = read_saved_text(file, kFileBytesMax);
  if (!text) return usage_error(file_variable + ": " + text.error().message);
  if (trim_blanks(*text).empty()) return usage_error(file_variable + ": " + file + " is empty");
  set(name, std::string(trim_blanks(*text)));
  return {};
}

void Variables::set(const std::string& name, std::string value) {
  if (values_[name] != value) read_.erase(name);
  values_[name] = std::move(value);
}

std::vector<std::string> Variables::unused(std::string_view prefix) const {
  std::vector<std::string> names;
  for (const auto& [name, value] : values_)
    if (name.starts_with(prefix) && !read_.contains(name)) names.push_back(name);
  return names;
}

}  // namespace covey
