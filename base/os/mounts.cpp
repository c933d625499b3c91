#include "base/os/mounts.h"

#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

namespace covey {
namespace {

namespace fs = std::filesystem;

// Both files write a space as \040.
std::string unescaped(const std::string& text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool octal =
        text[i] == '\\' && i + 3 < text.size() && text[i + 1] >= '0' && text[i + 1] <= '3';
    out +=
        octal ? static_cast<char>(std::strtol(text.substr(i + 1, 3).c_str(), nullptr, 8)) : text[i];
    if (octal) i += 3;
  }
  return out;
}

bool is_below(const std::string& path, const std::string& point) {
  return point == "/" || path == point || path.starts_with(point + "/");
}

}  // namespace

std::string text_of_file(const char* path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();  // an iterator would throw when a read fails
  return std::move(text).str();
}

// "36 35 98:0 / /mnt rw,noatime master:1 - ext4 /dev/sda1 rw,errors=continue"
std::vector<Mount> all_mounts(std::string_view mounts) {
  std::vector<Mount> all;
  std::istringstream lines{std::string(mounts)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream head(line), tail(line.substr(std::min(line.find(" - "), line.size())));
    Mount& mount = all.emplace_back();
    std::string skipped, root, point, options, own;
    head >> skipped >> skipped >> skipped >> root >> point >> options;
    tail >> skipped >> mount.type >> mount.source >> own;
    mount.root = unescaped(root), mount.point = unescaped(point);
    mount.options = "," + options + ",", mount.own_options = "," + own + ",";
  }
  return all;
}

Mount mount_in(std::string_view mounts, const std::string& path) {
  Mount found;
  for (Mount& mount : all_mounts(mounts))
    if (is_below(path, mount.point) && mount.point.size() >= found.point.size())
      found = std::move(mount);
  return found;
}

Mount mount_of(const std::string& path) {
  return mount_in(text_of_file("/proc/self/mountinfo"), path);
}

std::string wanted_mount(std::string_view table, const std::string& path) {
  std::string wanted;
  std::istringstream lines{std::string(table)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string source, point;
    words >> source >> point;
    if (source.empty() || source.front() == '#' || !point.starts_with('/') || point == "/")
      continue;
    while (point.ends_with('/')) point.pop_back();
    point = unescaped(point);
    if (is_below(path, point) && point.size() > wanted.size()) wanted = point;
  }
  return wanted;
}

std::string missing_mount(const std::string& path) {
  std::error_code error;
  const std::string whole = fs::weakly_canonical(path, error);
  const std::string wanted = error ? "" : wanted_mount(text_of_file("/etc/fstab"), whole);
  if (wanted.empty() || mount_of(wanted).point == wanted) return "";
  // Somebody may have mounted it further down. A service sees its own folders as mounts, too.
  struct stat here{}, root{};
  const bool other = is_below(mount_of(whole).point, wanted) && ::stat(whole.c_str(), &here) == 0 &&
                     ::stat("/", &root) == 0 && here.st_dev != root.st_dev;
  return other ? "" : wanted;
}

std::string sysfs_device(const Mount& mount, const std::string& folder) {
  struct stat info{};
  if (::stat(folder.c_str(), &info) == 0 && major(info.st_dev) != 0)
    return "/sys/dev/block/" + std::to_string(major(info.st_dev)) + ":" +
           std::to_string(minor(info.st_dev));
  std::error_code error;  // Btrfs reports a device number of its own
  return "/sys/class/block" / fs::weakly_canonical(mount.source, error).filename();
}

std::string standing(const std::string& path) {
  std::error_code error;
  fs::path found = fs::absolute(path, error);
  while (!fs::exists(found, error) && found.has_relative_path()) found = found.parent_path();
  fs::path real = fs::canonical(found, error);
  return error ? found.string() : real.string();
}

}  // namespace covey
