#include "box/diagnosis.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <vector>

#include "base/core/shell_word.h"
#include "base/os/blocking_files.h"
#include "base/os/mounts.h"
#include "box/service.h"

namespace covey {
namespace {

constexpr size_t kDiagnosedEntriesMax = 200'000;  // in each of the node's directories

// An empty file with mode 0600 that is removed again.
struct ProbeFile {
  explicit ProbeFile(const std::string& directory)
      : path(directory + "/.covey-probe-XXXXXX"), fd(::mkostemp(path.data(), O_CLOEXEC)) {}
  ~ProbeFile() {
    if (fd.value >= 0) ::unlink(path.c_str());
  }
  std::string path;
  Fd fd;
};

std::string on_file_system(const std::string& directory) {
  const Mount mount = mount_of(standing(directory));
  return fmt::format("{} is on a file system ({} at {}) that", directory, mount.type, mount.point);
}

std::string diagnose_mapping(const std::string& meta_dir) {
  const ProbeFile probe(meta_dir);
  if (probe.fd.value < 0) return "";
  void* mapping = ::mmap(nullptr, 1, PROT_READ | PROT_WRITE, MAP_SHARED, probe.fd.value, 0);
  if (mapping != MAP_FAILED) ::munmap(mapping, 1);
  if (mapping != MAP_FAILED || errno != ENODEV) return "";
  const bool is_mergerfs = mount_of(standing(meta_dir)).type == "fuse.mergerfs";
  return fmt::format(
      "{} does not support memory-mapped files, which the metadata requires. Move meta_dir to ext4 "
      "or XFS; data_dirs do not need to move{}",
      on_file_system(meta_dir),
      is_mergerfs ? ". Alternatively, mount mergerfs with the option cache.files=auto-full" : "");
}

bool is_closed_by_owner(const std::filesystem::path& path) {
  struct stat info{};
  return path.filename() != "lost+found" && ::stat(path.c_str(), &info) == 0 &&
         info.st_uid != ::geteuid() &&
         ::access(path.c_str(), S_ISDIR(info.st_mode) ? R_OK | W_OK : R_OK) != 0 && errno == EACCES;
}

// `top` or the first entry below it that another user owns and this one cannot use.
std::string find_closed_entry(const std::string& top) {
  if (is_closed_by_owner(top)) return top;
  std::error_code error;
  std::filesystem::recursive_directory_iterator at(
      top, std::filesystem::directory_options::skip_permission_denied, error);
  for (size_t seen = 0; at != end(at) && seen < kDiagnosedEntriesMax; at.increment(error), ++seen)
    if (is_closed_by_owner(at->path())) return at->path();
  return "";
}

std::string diagnose_owners(const Config& config) {
  std::vector<std::string> tops = config.data_dirs;
  tops.insert(tops.end(), {config.meta_dir, config.cache_dir, config.secret_file});
  std::string example, arguments;
  for (const std::string& top : tops) {
    std::string closed = find_closed_entry(top);
    if (closed.empty()) continue;
    example = std::move(closed);
    arguments += " " + shell_word(std::filesystem::absolute(top));
  }
  struct stat info{};
  if (::stat(example.c_str(), &info) != 0) return "";
  return fmt::format(
      "{} is owned by {}, but this node is running as user {}. To fix the ownership, run: sudo {}",
      example, info.st_uid == 0 ? "root" : fmt::format("user {}", info.st_uid), ::geteuid(),
      is_service(config.file)
          ? "covey prepare"
          : fmt::format("chown -RH {}:{}{}", ::geteuid(), ::getegid(), arguments));
}

}  // namespace

std::string diagnose_private_files(const std::string& directory) {
  const ProbeFile probe(directory);
  struct stat info{};
  if (::fstat(probe.fd.value, &info) != 0) return "";
  const std::string other = probe.path + ".link";
  // As in write_private(), either call will do.
  const bool has_links =
      ::link(probe.path.c_str(), other.c_str()) == 0 ||
      ::renameat2(AT_FDCWD, probe.path.c_str(), AT_FDCWD, other.c_str(), RENAME_NOREPLACE) == 0 ||
      errno != EINVAL;
  ::unlink(other.c_str());
  // As in read_private(), a wrong mode is no fault if it can be corrected.
  if (::fchmod(probe.fd.value, 0600) == 0) (void)::fstat(probe.fd.value, &info);
  const bool has_modes = (info.st_mode & (S_IRWXG | S_IRWXO)) == 0;
  if (has_modes && has_links) return "";
  return fmt::format(
      "{} does not support {}, as is typical of exFAT and NTFS, so it cannot store the node's "
      "keys. Format the disk with ext4 or XFS, or use it for object data only: covey init --dir "
      "DIRECTORY_ON_EXT4 --data-dir DIRECTORY_ON_THIS_DISK",
      on_file_system(directory), has_modes ? "hard links" : "file permissions");
}

std::string diagnose_directories(const Config& config) {
  const std::string secret_dir = std::filesystem::absolute(config.secret_file).parent_path();
  std::string found = diagnose_private_files(config.meta_dir);
  if (found.empty()) found = diagnose_private_files(secret_dir);
  if (found.empty()) found = diagnose_mapping(config.meta_dir);
  return found.empty() ? diagnose_owners(config) : found;
}

}  // namespace covey
