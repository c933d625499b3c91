#include "box/mount_points.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <filesystem>
#include <map>

#include "base/os/mounts.h"
#include "peer/identity/private_file.h"

namespace covey {
namespace {

using MountPoints = std::map<std::string, std::string>;  // by data folder

std::string mounts_file(const Config& config) { return config.meta_dir + "/mounts"; }

// 0: not known.
dev_t device_at(const std::string& path) {
  struct stat info{};
  return ::stat(path.c_str(), &info) == 0 ? info.st_dev : 0;
}

// Each data folder and its mount point end with a zero byte, which no path has.
Result<MountPoints> read_mount_points(const Config& config) {
  MountPoints points;
  if (device_at(mounts_file(config)) == 0) return points;
  TRY(const std::string text, read_private(mounts_file(config)));
  for (size_t at = 0; at < text.size();) {
    const size_t middle = text.find('\0', at);
    const size_t end = middle == std::string::npos ? middle : text.find('\0', middle + 1);
    if (end == std::string::npos) break;
    points[text.substr(at, middle - at)] = text.substr(middle + 1, end - middle - 1);
    at = end + 1;
  }
  return points;
}

}  // namespace

// By devices, not by the table of mounts: systemd mounts each folder of the service on itself.
std::string mount_point_of(const std::string& path) {
  std::filesystem::path top = standing(path);
  const dev_t device = device_at(top);
  if (device == device_at("/")) return "/";
  while (top.has_relative_path() && device_at(top.parent_path()) == device) top = top.parent_path();
  return top;
}

bool is_data_dir_in_use(const std::string& dir) {
  return device_at(dir + "/owner") != 0 || device_at(dir + "/segments") != 0;
}

std::unexpected<Error> not_mounted(const std::string& dir, const std::string& point) {
  return fail(ErrorCode::kDenied,
              fmt::format("{0} is empty, and its disk is not mounted{1}; mount the disk and "
                          "restart the node. If the disk is lost, mount a new one. To use the "
                          "empty directory as it is, create {0}/segments",
                          dir, point.empty() ? "" : " at " + point));
}

Status check_mount_points(const Config& config) {
  TRY(const MountPoints points, read_mount_points(config));
  for (const std::string& dir : config.data_dirs) {
    const auto was = points.find(dir);
    // Without its disk, a folder is on a file system that is mounted further up.
    if (was != points.end() && mount_point_of(dir).size() < was->second.size() &&
        !is_data_dir_in_use(dir))
      return not_mounted(dir, was->second);
  }
  return {};
}

bool knows_mount_point(const Config& config, const std::string& dir) {
  const Result<MountPoints> points = read_mount_points(config);
  return points && points->contains(dir);
}

// A folder that is left out of data_dirs for a while keeps its entry.
Status keep_mount_points(const Config& config) {
  TRY(const MountPoints before, read_mount_points(config));
  MountPoints points = before;
  for (const std::string& dir : config.data_dirs) points[dir] = mount_point_of(dir);
  if (points == before) return {};
  std::string text;
  for (const auto& [dir, point] : points) text.append(dir + '\0').append(point + '\0');
  const std::string file = mounts_file(config);
  return device_at(file) != 0 ? replace_private(file, text) : write_private(file, text);
}

}  // namespace covey
