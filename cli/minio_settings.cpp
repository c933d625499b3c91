#include "cli/minio_settings.h"

#include <fmt/format.h>
#include <pwd.h>
#include <unistd.h>

#include <algorithm>

#include "base/core/text.h"
#include "base/os/mounts.h"
#include "base/os/saved_text.h"
#include "cli/client.h"

namespace covey {
namespace {

constexpr size_t kEnvFileBytesMax = 1 << 20;

// Removes a line that ends with LF, CR LF or CR from `text`, and returns it.
std::string_view take_line(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
  text.remove_prefix(line.size());
  if (text.starts_with('\r')) text.remove_prefix(1);
  if (text.starts_with('\n')) text.remove_prefix(1);
  return line;
}

// Lines of `NAME=value`, optionally with `export` and with quotes around the value.
Status load_env_file(const std::string& path, Variables& variables) {
  const Result<std::string> text = read_saved_text(path, kEnvFileBytesMax);
  if (!text) return usage_error("MINIO_CONFIG_ENV_FILE: " + text.error().message);
  std::string_view rest = *text;
  for (size_t number = 1; !rest.empty(); ++number) {
    std::string_view line = trim_blanks(take_line(rest));
    if (line.empty() || line.starts_with('#')) continue;
    const bool has_value = line.find('=') != line.npos;
    std::string_view name = take_item(line, '=');
    if (constexpr std::string_view kExport = "export"; name.starts_with(kExport))
      name.remove_prefix(kExport.size());
    name = trim_blanks(name), line = trim_blanks(line);
    // Ignoring `set MINIO_ROOT_USER=...` or damaged UTF-16 would leave the default root key active.
    const bool is_garbled =
        name.find('\0') != name.npos || (name.find("MINIO_") != name.npos && !is_word(name, "_.-"));
    if (!has_value || is_garbled)  // the line may hold a secret, so it is not shown
      return usage_error(fmt::format(
          "MINIO_CONFIG_ENV_FILE: line {} of {} is not in the form NAME=value", number, path));
    if (line.size() >= 2 && line.front() == line.back() && (line[0] == '"' || line[0] == '\''))
      line = line.substr(1, line.size() - 2);
    variables.set(std::string(name), std::string(line));
  }
  return {};
}

struct MinioKeyFile {
  const char *own_variable, *variable, *older_variable, *docker_secret;
};
constexpr MinioKeyFile kMinioKeyFiles[] = {
    {"COVEY_ACCESS_KEY", "MINIO_ROOT_USER", "MINIO_ACCESS_KEY", "access_key"},
    {"COVEY_SECRET_KEY", "MINIO_ROOT_PASSWORD", "MINIO_SECRET_KEY", "secret_key"}};

// Returns a message about a file that is named but missing; empty: there is none.
Result<std::string> load_key_file(const MinioKeyFile& key, Variables& variables,
                                  bool image_defaults) {
  if (!variables.get({key.own_variable}).empty()) return std::string();
  const std::string file_variable = std::string(key.variable) + "_FILE";
  const std::string secret = std::string(kDockerSecrets) + key.docker_secret;
  if (image_defaults && variables.get({file_variable}).empty() && may_exist(secret))
    variables.set(file_variable, secret);
  std::string missing;
  for (const std::string& name : {file_variable, std::string(key.older_variable) + "_FILE"}) {
    const std::string file = variables.get({name});
    if (file.empty()) continue;
    if (may_exist(file) || (!file.starts_with('/') && may_exist(kDockerSecrets + file))) {
      TRY_STATUS(variables.load_secret(key.variable, name));
      break;
    }
    missing = fmt::format("{}: {} does not exist", name, file);
  }
  return missing;
}

Status find_and_load_env_file(Variables& variables, bool image_defaults) {
  const std::string named = variables.get({"MINIO_CONFIG_ENV_FILE"});
  if (named.empty() && !image_defaults) return {};
  // MinIO's image runs in /, and Covey's image in /data.
  for (const std::string& path : {named, "/" + (named.empty() ? "config.env" : named)})
    if (may_exist(path)) return load_env_file(path, variables);
  if (named.empty()) return {};
  const std::string missing = "MINIO_CONFIG_ENV_FILE: " + named + " does not exist";
  if (variables.get({"COVEY_SECRET_KEY", "MINIO_ROOT_PASSWORD", "MINIO_SECRET_KEY"}).empty())
    return usage_error(missing +
                       ", and no root key is set. Provide the file or unset the variable");
  fmt::print(stderr, "! {}\n", missing);
  return {};
}

}  // namespace

Status load_minio_files(Variables& variables, bool image_defaults) {
  std::vector<std::pair<MinioKeyFile, std::string>> missing;
  for (const MinioKeyFile& key : kMinioKeyFiles) {
    TRY(std::string message, load_key_file(key, variables, image_defaults));
    if (!message.empty()) missing.emplace_back(key, std::move(message));
  }
  TRY_STATUS(find_and_load_env_file(variables, image_defaults));
  for (const auto& [key, message] : missing) {
    if (variables.get({key.variable, key.older_variable}).empty())
      return usage_error(fmt::format("{}. Provide the file, or set {}", message, key.variable));
    fmt::print(stderr, "! {}\n", message);
  }
  return {};
}

bool is_minio_off(const std::string& value) {
  return !value.empty() && has_word("0 f false off disabled", lower(trim_blanks(value)));
}

Status refuse_minio_restrictions(Variables& variables) {
  auto refuse = [](const char* name, const char* instead) {
    return usage_error(
        fmt::format("Covey does not support {}, and ignoring it could weaken access restrictions. "
                    "Unset it and {}",
                    name, instead));
  };
  if (is_minio_off(variables.get({"MINIO_API_ROOT_ACCESS"})))
    return refuse("MINIO_API_ROOT_ACCESS=off", "disable the root key with `covey key disable`");
  if (const std::string worm = variables.get({"MINIO_WORM"}); !worm.empty() && !is_minio_off(worm))
    return refuse("MINIO_WORM", "use object lock instead (see docs/guide/object-lock.md)");
  constexpr const char* kUsePolicies =
      "express its rules as policies instead (see docs/guide/policies.md)";
  constexpr std::pair<const char*, const char*> kUnsupported[] = {
      {"MINIO_CONFIG",
       "pass the root key, addresses and certificates as environment variables and options "
       "instead"},
      {"MINIO_INTERFACE", "pass the address of that interface with --address"},
      {"MINIO_POLICY_PLUGIN_URL", kUsePolicies},
      {"MINIO_POLICY_OPA_URL", kUsePolicies},
      {"MINIO_IAM_OPA_URL", kUsePolicies}};
  for (const auto& [name, instead] : kUnsupported)
    if (!variables.get({name}).empty()) return refuse(name, instead);
  return {};
}

std::string default_minio_certs() {
  std::string home = Variables().get({"HOME"});
  if (const passwd* user = home.empty() ? ::getpwuid(::geteuid()) : nullptr) home = user->pw_dir;
  const std::vector<Mount> mounts = all_mounts(text_of_file("/proc/self/mountinfo"));
  // MinIO's image runs as root, so certificates are mounted below /root. Covey's user may be unable
  // to enter that folder, but still sees the mount.
  for (const std::string& top : {home + "/.minio", std::string("/root/.minio")}) {
    auto is_below = [&top](const Mount& mount) { return mount.point.starts_with(top); };
    const bool present = ::access(top.c_str(), F_OK) == 0 || std::ranges::any_of(mounts, is_below);
    if (present && may_exist(top + "/certs/public.crt")) return top + "/certs";
  }
  return {};
}

}  // namespace covey
