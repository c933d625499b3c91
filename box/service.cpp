#include "box/service.h"

#include <fmt/format.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "box/folders.h"

namespace covey {
namespace {

constexpr const char* kFirstStart = "systemctl enable --now covey";
constexpr const char* kStart = "systemctl start covey";
constexpr const char* kReadLog =
    "journalctl --unit covey --boot --lines 100 --output cat --no-pager --quiet 2>/dev/null";
constexpr const char* kUnitFolders[] = {"/etc/systemd/system", "/run/systemd/system",
                                        "/usr/lib/systemd/system", "/lib/systemd/system"};

bool unit_installed() {
  for (const char* folder : kUnitFolders)
    if (::access((std::string(folder) + "/covey.service").c_str(), F_OK) == 0) return true;
  return false;
}

std::string with_config(const std::string& config) {
  const bool found_anyway =
      config == kServiceConfig || config == "./covey.toml" || config == "covey.toml";
  return found_anyway ? "covey serve" : "covey --config " + config + " serve";
}

}  // namespace

bool is_service(const std::string& config) {
  return config == kServiceConfig && ::access("/run/systemd/system", F_OK) == 0 &&
         ::getpwnam(kServiceUser) && unit_installed();
}

std::string start_command(const std::string& config) {
  return is_service(config) ? kStart : with_config(config);
}

std::string first_start_command(const std::string& config) {
  return is_service(config) ? kFirstStart : with_config(config);
}

bool start_service() { return std::system(kFirstStart) == 0; }

bool service_runs() { return std::system("systemctl is-active --quiet covey") == 0; }

// Reads back through the last run that failed. Prefers Covey's own error to what systemd says,
// except after a signal other than Covey's own abort: the error did not cause that end.
std::string last_error_in(const std::vector<std::string>& lines) {
  constexpr std::string_view kError = "] [error] ";
  std::string by_systemd;
  bool in_failed_run = false;
  for (auto line = lines.rbegin(); line != lines.rend(); ++line) {
    const auto has = [&line](std::string_view text) { return line->find(text) != line->npos; };
    if (has("Deactivated successfully") || (in_failed_run && has("Failed with result"))) break;
    if (has(kError)) return line->substr(line->find(kError) + kError.size());
    const bool exited = has("Main process exited");
    const bool killed = exited && !has("code=exited");
    if (has("Dependency failed") || (killed && !has("/ABRT"))) return *line;
    const bool failed = killed || (has("Failed to ") && !has("Failed to start"));
    if (failed && by_systemd.empty()) by_systemd = *line;
    in_failed_run = in_failed_run || exited || failed;
  }
  return by_systemd;
}

std::string last_error_of_service() {
  std::FILE* log = ::popen(kReadLog, "re");
  if (!log) return "";
  std::vector<std::string> lines;
  char* line = nullptr;
  size_t size = 0;
  for (ssize_t n; (n = ::getline(&line, &size, log)) > 0;)
    lines.emplace_back(line, static_cast<size_t>(line[n - 1] == '\n' ? n - 1 : n));
  std::free(line);
  ::pclose(log);
  return last_error_in(lines);
}

Status give_to_service(const std::vector<std::string>& paths, const std::string& user) {
  const passwd* owner = ::getpwnam(user.c_str());
  if (!owner) return {};
  for (const std::string& path : paths)
    if (::lchown(path.c_str(), owner->pw_uid, owner->pw_gid) != 0)
      return fail(ErrorCode::kIo, fmt::format("cannot change the owner of {} to {}: {}", path, user,
                                              std::strerror(errno)));
  return {};
}

Status serve_as_service_user(const Config& config) {
  if (::geteuid() != 0 || !is_service(config.file)) return {};
  const passwd* user = ::getpwnam(kServiceUser);
  struct stat folder{};
  const bool its = ::stat(config.meta_dir.c_str(), &folder) != 0 || folder.st_uid == user->pw_uid;
  if (!its) return {};  // the folder belongs to another user, who runs the node without the service
  TRY_STATUS(prepare_folders(config));
  const uid_t uid = user->pw_uid;
  const gid_t gid = user->pw_gid;
  if (::initgroups(kServiceUser, gid) != 0 || ::setgid(gid) != 0 || ::setuid(uid) != 0)
    return fail(ErrorCode::kIo,
                fmt::format("cannot switch to user {}: {}", kServiceUser, std::strerror(errno)));
  fmt::print(stderr,
             "covey: this node belongs to the system service, so it will run as user {}; to start "
             "the service, run: {}\n",
             kServiceUser, kStart);
  return {};
}

}  // namespace covey
