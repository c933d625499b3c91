// Settings that a command changes in a file that people have written.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "config/config.h"
#include "config/toml.h"

namespace covey {
namespace {

size_t offset_of(const std::string& text, const toml::source_position& at) {
  size_t offset = 0;
  for (toml::source_index line = 1; line < at.line; ++line) offset = text.find('\n', offset) + 1;
  // Columns count characters of UTF-8, not bytes.
  for (toml::source_index column = 1; column < at.column && offset < text.size(); ++column)
    for (++offset; (text[offset] & 0xc0) == 0x80;) ++offset;
  return offset;
}

// In place of what is set, else of the line that shows its default, else at the top.
std::string with_setting(std::string text, const SettingValue& wanted) {
  const auto& [name, value] = wanted;
  toml::parse_result parsed = toml::parse(text);
  if (const toml::node* node = parsed ? parsed.table().get(name) : nullptr) {
    size_t begin = offset_of(text, node->source().begin), end = offset_of(text, node->source().end);
    return text.replace(begin, end - begin, value);
  }
  const std::string line = name + " = " + value;
  size_t shown = ("\n" + text).find("\n#" + name + " = ");
  if (shown == std::string::npos) return line + "\n" + text;
  return text.replace(shown, std::min(text.find('\n', shown), text.size()) - shown, line);
}

}  // namespace

Result<std::string> with_settings(std::string text, const std::string& path,
                                  const std::vector<SettingValue>& values) {
  TRY(Config before, parse_existing_config(text, path));
  for (const SettingValue& value : values) text = with_setting(std::move(text), value);
  TRY(Config after, parse_existing_config(text, path));
  TRY_STATUS(refuse_new_mistakes(before, after));
  return text;
}

std::vector<SettingValue> unset_in(const std::string& text, std::vector<SettingValue> values) {
  const toml::parse_result parsed = toml::parse(text);
  std::erase_if(values, [&parsed](const SettingValue& value) {
    return parsed && parsed.table().contains(value.first);
  });
  return values;
}

Status change_settings(const std::string& path, const std::vector<SettingValue>& values) {
  TRY(std::string old, read_settings(path));
  TRY(std::string text, with_settings(old, path, values));
  if (text == old) return {};
  const std::string fresh = path + ".new";
  struct stat info{};
  int fd = ::stat(path.c_str(), &info) == 0
               ? ::open(fresh.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)
               : -1;
  bool written = fd >= 0 && ::fchmod(fd, info.st_mode & 0777) == 0 &&
                 ::write(fd, text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
                 ::fsync(fd) == 0 && ::rename(fresh.c_str(), path.c_str()) == 0;
  const std::string why = std::strerror(errno);
  const bool denied = errno == EACCES || errno == EPERM || errno == EROFS;
  if (fd >= 0) ::close(fd);
  if (written) return {};
  if (!denied) return fail(ErrorCode::kIo, "cannot replace " + path + ": " + why);
  return fail(ErrorCode::kDenied,
              "cannot replace " + path + ": " + why +
                  "; the user that runs Covey must own the configuration file and its directory "
                  "(use chown, and with systemd also set ReadWritePaths=)");
}

}  // namespace covey
