#include "box/disk_survey.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <pwd.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <filesystem>

#include "base/core/text.h"
#include "base/os/blocking_files.h"
#include "base/os/mounts.h"
#include "box/mount_points.h"
#include "peer/identity/private_file.h"
#include "report/json.h"

namespace covey {
namespace {

constexpr size_t kRememberedPlacesMax = 256;

bool path_exists(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

std::filesystem::path places_file() {
  const auto variable = [](const char* name) {
    const char* value = std::getenv(name);
    return std::filesystem::path(value ? value : "");
  };
  if (const auto dir = variable("STATE_DIRECTORY"); !dir.empty()) return dir / "mount-points.json";
  std::filesystem::path state = variable("XDG_STATE_HOME"), home = variable("HOME");
  passwd entry{}, *user = nullptr;
  std::string buffer(4096, '\0');
  if (home.empty()) (void)::getpwuid_r(::geteuid(), &entry, buffer.data(), buffer.size(), &user);
  if (user) home = user->pw_dir;
  if (state.empty()) state = home / ".local/state";
  return state / "covey/mount-points.json";
}

Json remembered_places() {
  const Json places = parse_json(text_of_file(places_file().c_str()));
  return places.is_object() ? places : Json::object();
}

// The drive below partitions, and below encrypted or logical volumes that have only one.
std::string drive_of(const std::string& dir, const Mount& mount) {
  namespace fs = std::filesystem;
  std::error_code error;
  fs::path drive = fs::canonical(sysfs_device(mount, dir), error);
  while (!drive.empty()) {
    if (path_exists(drive / "partition")) return drive.parent_path().filename();
    std::vector<fs::path> lower;
    for (fs::directory_iterator at(drive / "slaves", error), end; at != end; at.increment(error))
      lower.push_back(at->path());
    if (lower.size() != 1) return drive.filename();
    drive = fs::canonical(lower.front(), error);
  }
  // In a container, Btrfs subvolumes of one volume may have only its name in common.
  if (mount.source.starts_with("/dev/")) return mount.source;
  struct stat info{};
  (void)::stat(dir.c_str(), &info);
  return std::to_string(info.st_dev);
}

void locate_disk(const std::string& dir, DiskSurvey& survey) {
  std::error_code error;
  const std::string existing = standing(dir);
  const Mount mount = mount_of(existing);
  std::filesystem::path real = std::filesystem::weakly_canonical(dir, error);
  if (error) real = dir;
  std::string inner = (mount.root / real.lexically_relative(mount.point)).lexically_normal();
  if (inner.size() > 1 && inner.ends_with('/')) inner.pop_back();
  survey.place = {dir, mount_point_of(dir), inner};
  survey.device = drive_of(existing, mount);
  const Json before = part_of(remembered_places(), dir.c_str());
  survey.is_unmounted =
      !missing_mount(dir).empty() ||
      (before.is_object() && looks_unmounted({dir, text_of(before, "mount_point"),
                                              text_of(before, "path_in_file_system")},
                                             survey.place));
}

Status read_disk_files(const std::string& dir, DiskSurvey& survey) {
  Result<DiskLabel> label = load_disk_label(dir);
  if (label) survey.label = std::move(*label);
  if (!label && !label.is(ErrorCode::kNotFound)) return std::unexpected(label.error());
  if (!label) {
    TRY_STATUS(refuse_minio_data(dir));
  }
  Result<std::string> settings = read_settings(dir + "/covey.toml");
  // An editor on a full disk, or a power cut, can leave an empty file. That is not an edit.
  const bool is_wiped = survey.label && settings && trim(*settings, {"\0\n", 2}).empty();
  if (settings && !is_wiped) survey.settings = std::move(*settings);
  if (!settings && !settings.is(ErrorCode::kNotFound)) return std::unexpected(settings.error());
  // A single node keeps this file with its metadata.
  survey.root_key = read_private(dir + (survey.label ? "" : "/meta") + kRootKeyFile).value_or("");
  survey.has_secret = path_exists(dir + "/secret");
  survey.has_node = survey.settings || survey.has_secret || path_exists(dir + "/meta/meta.mdb") ||
                    is_data_dir_in_use(dir + "/data");
  survey.allows_init = path_exists(dir + kAllowInitFile);
  return {};
}

}  // namespace

DiskSurvey survey_disk(const std::string& dir, bool test_lock) {
  DiskSurvey survey;
  locate_disk(dir, survey);
  if (const Status read = read_disk_files(dir, survey); !read) survey.error = read.error().message;
  if (!test_lock) return survey;
  const Fd lock(::open((dir + "/meta/lock").c_str(), O_RDONLY | O_CLOEXEC));
  survey.is_locked = lock.value >= 0 && ::flock(lock.value, LOCK_SH | LOCK_NB) != 0;
  return survey;
}

bool looks_unmounted(const DiskPlace& before, const DiskPlace& now) {
  if (before.path == now.path && now.mount_point.size() < before.mount_point.size()) return true;
  const std::string &was = before.path_in_file_system, &is = now.path_in_file_system;
  // The path of a Btrfs subvolume has nothing in common with that of its mount point.
  if (before.path == now.path && !was.empty() && is != "/") return !was.ends_with(is);
  return !was.empty() && is.size() > was.size() && (was == "/" || is.ends_with(was));
}

Status remember_places(const std::vector<DiskPlace>& places) {
  const Json before = remembered_places();
  Json all = before;
  for (const DiskPlace& place : places)
    if (place.mount_point != "/" || all.contains(place.path))
      all[place.path] = {{"mount_point", place.mount_point},
                         {"path_in_file_system", place.path_in_file_system}};
  while (all.size() > kRememberedPlacesMax) all.erase(all.begin());
  if (all == before) return {};
  std::error_code error;
  std::filesystem::create_directories(places_file().parent_path(), error);
  return replace_private(places_file(), dump(all) + "\n");
}

Status refuse_minio_data(const std::string& dir) {
  if (!path_exists(dir + "/.minio.sys")) return {};
  return fail(ErrorCode::kInvalid,
              dir +
                  " contains MinIO data, which Covey cannot read. Nothing was changed. Start "
                  "Covey in an empty directory while MinIO is running, then migrate the data "
                  "with `covey import` (see docs/guide/migration.md)");
}

}  // namespace covey
