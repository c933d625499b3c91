#include "box/folders.h"

#include <fmt/format.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <set>

#include "base/os/mounts.h"
#include "box/service.h"

namespace covey {
namespace {

namespace fs = std::filesystem;

// What deploy/covey.service opens, and what its ProtectHome= hides.
constexpr std::array<std::string_view, 2> kOpen = {"/var/lib/covey", "/etc/covey"};
constexpr std::array<std::string_view, 2> kHiddenFolders = {"/home", "/root"};
constexpr std::array<std::string_view, 3> kEmptied = {"/tmp", "/var/tmp", "/run"};
// Names that a node's folders have.
constexpr std::array<const char*, 4> kOwnFiles = {"owner", "metadata", "identity.key", "meta.mdb"};

constexpr const char* kOfFileSystem = "lost+found";  // root's, in the top folder of a disk

template <size_t N>
bool is_in(const std::string& path, const std::array<std::string_view, N>& folders) {
  return std::any_of(folders.begin(), folders.end(), [&path](std::string_view folder) {
    return path == folder || path.starts_with(std::string(folder) + "/");
  });
}

std::vector<std::string> own_folders(const Config& config) {
  std::vector<std::string> all = {config.meta_dir};
  all.insert(all.end(), config.data_dirs.begin(), config.data_dirs.end());
  if (!config.cache_dir.empty()) all.push_back(config.cache_dir);
  return all;
}

std::string file_text(const fs::path& file) { return text_of_file(file.c_str()); }

std::string folder_of(const std::string& file) { return fs::path(file).parent_path(); }

// The log and the secret, if they are outside of what the unit opens. Rotation renames both, so the
// service has to write to their folders.
std::vector<std::string> rotated_files(const Config& config) {
  std::vector<std::string> files;
  for (const std::string& file : {config.access_log_file, config.secret_file})
    if (file.starts_with('/') && !file.starts_with("/dev/") && !is_in(file, kOpen))
      files.push_back(file);
  return files;
}

// Whether the folder exists and belongs to another user than the service's.
bool is_foreign(const std::string& folder) {
  struct stat info{};
  if (::stat(folder.c_str(), &info) != 0) return false;
  const passwd* user = ::getpwnam(kServiceUser);
  return !user || info.st_uid != user->pw_uid;
}

// For systemd: quoted, with its specifiers as plain text. `list`: what else has to be escaped.
std::string word(const std::string& path, std::string_view list = "") {
  std::string out = "\"";
  for (const char c : path) {
    if (c == '"' || c == '\\') out += '\\';
    if (list.find(c) != list.npos) out += "\\\\";
    out += c;
    if (c == '%') out += c;
  }
  return out + "\"";
}

std::string setting(const char* name, const std::set<std::string>& paths,
                    std::string_view list = "") {
  std::string line;
  for (const std::string& path : paths) line += (line.empty() ? "" : " ") + word(path, list);
  return line.empty() ? "" : fmt::format("{}={}\n", name, line);
}

// The mount point of the folder's disk, also while that is not mounted. Empty for a bind mount
// within one file system, as the service sees /var/lib/covey.
std::string mount_point_for(const std::string& folder) {
  const std::string missing = missing_mount(folder);
  if (!missing.empty()) return missing;
  const Mount mount = mount_of(standing(folder));
  return mount.source == mount_of(folder_of(mount.point)).source ? "" : mount.point;
}

constexpr uid_t kNobody = static_cast<uid_t>(-1);

// The owner of the node's files in this folder; kNobody: it holds none.
uid_t former_user(const std::string& folder) {
  struct stat info{};
  for (const char* name : kOwnFiles)
    if (::lstat((folder + "/" + name).c_str(), &info) == 0) return info.st_uid;
  return kNobody;
}

bool is_empty(const std::string& folder) {
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(folder, error))
    if (entry.path().filename() != kOfFileSystem) return false;
  return !error;
}

// Whether `user` may access the path. Asks the kernel, which knows access lists and parent folders.
bool may(const passwd& user, const std::string& path, int what) {
  const pid_t child = ::fork();
  if (child == 0) {
    const bool changed = ::initgroups(user.pw_name, user.pw_gid) == 0 &&
                         ::setgid(user.pw_gid) == 0 && ::setuid(user.pw_uid) == 0;
    ::_exit(changed && ::access(path.c_str(), what) == 0 ? 0 : 1);
  }
  int status = 1;
  return child > 0 && ::waitpid(child, &status, 0) == child && status == 0;
}

// The parents of a hidden folder are others in the service's view.
Status check_way(const passwd& user, const std::string& folder) {
  if (is_in(folder, kHiddenFolders)) return {};
  fs::path at = "/";
  for (const fs::path& part : fs::path(folder).relative_path()) {
    if (!may(user, at, X_OK))
      return fail(ErrorCode::kInvalid,
                  fmt::format("{} is not accessible to user {}, so the service cannot reach {}; "
                              "run `chmod o+x {}`, or mount the disk elsewhere (see /etc/fstab)",
                              at.string(), user.pw_name, folder, at.string()));
    at /= part;
  }
  return {};
}

Status give_folder(const passwd& user, const std::string& folder) {
  std::error_code error;
  if (is_in(folder, kEmptied))
    return fail(ErrorCode::kInvalid, folder +
                                         " is cleared when the service starts or the machine "
                                         "reboots; choose a different directory");
  const bool there = fs::exists(folder, error);
  if (!there) {
    fs::create_directories(folder, error);
    if (error)
      return fail(ErrorCode::kIo, fmt::format("cannot create {}: {}", folder, error.message()));
    fs::permissions(folder, fs::perms::owner_all, error);
  }
  struct stat info{};
  if (::stat(folder.c_str(), &info) != 0 || !S_ISDIR(info.st_mode))
    return fail(ErrorCode::kInvalid, folder + " is not a directory");
  const uid_t before = former_user(folder);
  const bool node = before != kNobody;
  if (info.st_uid != user.pw_uid && !node && !is_empty(folder))
    return fail(
        ErrorCode::kInvalid,
        fmt::format(
            "{} contains other files, but Covey requires a dedicated directory; use {}/covey",
            folder, folder == "/" ? "" : folder));
  std::vector<std::string> others;
  if (info.st_uid != user.pw_uid) others.push_back(folder);
  // Other users cannot read a node's files. What they can read belongs to somebody else, and stays.
  fs::recursive_directory_iterator files(folder, fs::directory_options::skip_permission_denied,
                                         error);
  for (; node && !error && files != fs::recursive_directory_iterator(); files.increment(error)) {
    if (::lstat(files->path().c_str(), &info) != 0 || info.st_uid == user.pw_uid) continue;
    const bool its = (info.st_mode & S_IRWXO) == 0 && (info.st_uid == 0 || info.st_uid == before) &&
                     files->path().filename() != kOfFileSystem;
    if (its) others.push_back(files->path());
    if (!its) files.disable_recursion_pending();
  }
  Status given = give_to_service(others, user.pw_name);
  if (given) return check_way(user, folder);
  const std::string type = mount_of(standing(folder)).type;
  return fail(given.code(), fmt::format("{}. The file system is {}, but Covey requires one that "
                                        "supports file ownership, such as ext4",
                                        given.error().message, type));
}

// Creates the folder of a rotated file. Hands it over if it holds only that file and its companions
// (access.log.1), and is neither a top folder nor a home folder.
Status give_folder_of(const passwd& user, const std::string& file) {
  const std::string folder = folder_of(file);
  if (is_in(folder, kEmptied)) return {};
  std::error_code error;
  if (!fs::exists(folder, error)) {
    const std::string missing = missing_mount(folder);
    if (missing.empty()) return give_folder(user, folder);
    return fail(ErrorCode::kDenied,
                fmt::format("the disk for {} is not mounted; run `mount {} && covey prepare`",
                            folder, missing));
  }
  bool shared = folder_of(folder) == "/" || folder_of(folder) == "/home";
  std::vector<std::string> paths = {folder};
  for (const auto& entry : fs::directory_iterator(folder, error)) {
    paths.push_back(entry.path());
    shared = shared || (paths.back() != file && !paths.back().starts_with(file + "."));
  }
  if (!shared && !error) {
    TRY_STATUS(give_to_service(paths, user.pw_name));
    return check_way(user, folder);
  }
  if (is_in(folder, kHiddenFolders) ? !is_foreign(folder) : may(user, folder, W_OK | X_OK))
    return {};
  return fail(ErrorCode::kInvalid, fmt::format("the service cannot create or rotate {}; put the "
                                               "file in a dedicated directory, such as {}",
                                               file, (fs::path(folder) / "covey").string()));
}

// Whether /etc/fstab or a mount unit of systemd mounts it.
bool mounted_at_start(const std::string& point) {
  if (wanted_mount(file_text("/etc/fstab"), point) == point) return true;
  std::error_code error;
  for (const char* folder : {"/etc/systemd/system", "/run/systemd/generator",
                             "/run/systemd/generator.early", "/run/systemd/generator.late"})
    for (const auto& unit : fs::directory_iterator(folder, error))
      if (unit.path().extension() == ".mount" &&
          file_text(unit.path()).find("\nWhere=" + point + "\n") != std::string::npos)
        return true;
  return false;
}

// Its link in /dev/disk/by-uuid, which stays the same when the disk is plugged in again. Empty:
// none.
fs::path link_by_uuid(const std::string& device) {
  std::error_code error;
  const fs::path wanted = fs::canonical(device, error);
  for (const auto& link : fs::directory_iterator("/dev/disk/by-uuid", error))
    if (!wanted.empty() && fs::canonical(link.path(), error) == wanted) return link.path();
  return {};
}

// Those that systemd mounts, and can recognize when they return.
RemovableDisks removable_disks(const Config& config) {
  RemovableDisks disks;
  for (const std::string& folder : own_folders(config)) {
    const Mount mount = mount_of(standing(folder));
    if (mount.point == "/" || !mounted_at_start(mount.point)) continue;
    if (const fs::path link = link_by_uuid(mount.source); !link.empty()) disks[mount.point] = link;
  }
  return disks;
}

// For a disk that was mounted by hand: the line of /etc/fstab that mounts it at every start.
std::string missing_at_start(const std::string& folder) {
  const Mount mount = mount_of(standing(folder));
  if (is_in(folder, kOpen) || mount.point == "/" || !mount.source.starts_with("/dev/") ||
      mounted_at_start(mount.point))
    return "";
  const fs::path link = link_by_uuid(mount.source);
  const std::string source = link.empty() ? mount.source : "UUID=" + link.filename().string();
  return fmt::format(
      "{} will not be mounted after a reboot unless you add this line to /etc/fstab: {} {} {} "
      "defaults,noatime,lazytime,nofail 0 2",
      mount.point, source, mount.point, mount.type);
}

}  // namespace

std::string unit_drop_in(const Config& config) {
  std::set<std::string> disks, written, bound, shown;
  for (const std::string& folder : own_folders(config)) {
    const bool hidden = is_in(folder, kHiddenFolders);
    if (hidden) bound.insert(folder);
    if (!hidden && !is_in(folder, kOpen)) written.insert(folder);
    const std::string point = mount_point_for(folder);
    if (!is_in(folder, kOpen)) disks.insert(folder);
    if (is_in(point, kOpen)) disks.insert(point);
  }
  for (const std::string& file : rotated_files(config)) {
    const std::string folder = folder_of(file);
    // With "-" the unit also starts when the folder is gone. Another user's folder stays hidden.
    if (!is_in(folder, kHiddenFolders))
      written.insert(is_in(folder, kEmptied) ? "-" + folder : folder);
    else if (!is_foreign(folder))
      bound.insert(folder);
  }
  for (const std::string& file : {config.tls_certificate, config.tls_key, config.kms_token_file,
                                  config.kms_certificate, config.kms_key, config.kms_ca})
    if (is_in(file, kHiddenFolders)) shown.insert(file);
  if (is_in(config.secret_file, kHiddenFolders) && !bound.contains(folder_of(config.secret_file)))
    shown.insert(config.secret_file);
  const bool home = !bound.empty() || !shown.empty();
  const std::string unit = wait_for_mounts(disks);
  const std::string service =
      // StateDirectory= would stop the service with that disk, and never start it again.
      (disks.contains(std::string(kOpen.front())) ? "StateDirectory=\n" : "") +
      setting("ReadWritePaths", written) + (home ? "ProtectHome=tmpfs\n" : "") +
      setting("BindPaths", bound, ":") + setting("BindReadOnlyPaths", shown, ":");
  if (unit.empty() && service.empty()) return "";
  return fmt::format("# Written by `covey prepare`: gives the service access to the paths in {}.\n",
                     kServiceConfig) +
         (unit.empty() ? "" : "[Unit]\n" + unit) + (service.empty() ? "" : "[Service]\n" + service);
}

Result<std::vector<std::string>> prepare_folders(const Config& config) {
  std::vector<std::string> notes;
  const passwd* found = ::getpwnam(kServiceUser);
  if (!is_service(config.file) || !found || ::geteuid() != 0) return notes;
  TRY_STATUS(disks_mounted(config));
  const passwd user = *found;  // the next call reuses it
  for (const std::string& folder : own_folders(config)) {
    TRY_STATUS(give_folder(user, folder));
    std::string note = missing_at_start(folder);
    if (!note.empty() && std::find(notes.begin(), notes.end(), note) == notes.end())
      notes.push_back(std::move(note));
  }
  // Only a note: a node runs without its log, and with a secret that it cannot rotate.
  for (const std::string& file : rotated_files(config))
    if (Status given = give_folder_of(user, file); !given) notes.push_back(given.error().message);
  UnitFiles files = units_for_returning(removable_disks(config));
  if (std::string text = unit_drop_in(config); !text.empty()) files[kUnitDropIn] = std::move(text);
  TRY_STATUS(install_unit_files(files));
  return notes;
}

// The first file by name that this process cannot read. Each start reports the same file.
static std::string closed_file(const std::string& folder) {
  std::string first;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(folder, error)) {
    const std::string path = entry.path();
    if (entry.path().filename() != kOfFileSystem && ::access(path.c_str(), R_OK) != 0 &&
        (first.empty() || path < first))
      first = path;
  }
  return first;
}

std::string closed_folder(const Config& config) {
  if (config.file != kServiceConfig || !std::getenv("INVOCATION_ID")) return "";
  for (const std::string& folder : own_folders(config)) {
    const std::string at = standing(folder);
    if (mount_of(at).own_options.find(",ro,") != std::string::npos) continue;  // the disk's fault
    const std::string closed = ::access(at.c_str(), W_OK) == 0 ? closed_file(folder) : folder;
    if (!closed.empty())
      return fmt::format(
          "the service does not have permission to use {}. After changing directories in {}, run "
          "as root: covey prepare && systemctl restart covey",
          closed, kServiceConfig);
  }
  return "";
}

Status disks_mounted(const Config& config) {
  for (const std::string& folder : own_folders(config)) {
    const std::string missing = former_user(folder) == kNobody ? missing_mount(folder) : "";
    if (missing.empty()) continue;
    return fail(ErrorCode::kDenied, fmt::format("the disk for {} is not mounted, although "
                                                "/etc/fstab has an entry for {}; run `mount {}`",
                                                folder, missing, missing));
  }
  return {};
}

}  // namespace covey
