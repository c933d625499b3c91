#include "doctor/disks.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include <uv.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <map>

#include "base/core/limits.h"
#include "base/os/in_place.h"
#include "base/os/mounts.h"
#include "doctor/write_cache.h"
#include "store/meta/snapshots.h"

namespace covey {
namespace {

namespace fs = std::filesystem;

constexpr int kSyncs = 15;
constexpr uint64_t kSyncsWithinNs = 1'000'000'000;
constexpr double kSlowSyncMs = 30;

struct Unfit {
  const char* type;
  bool bad;
  const char* why;
};
constexpr Unfit kUnfit[] = {
    {"tmpfs", true, "is a RAM disk; its data is lost on reboot"},
    {"ramfs", true, "is a RAM disk; its data is lost on reboot"},
    {"nfs", true, "is a network file system; syncs and locks may be unreliable"},
    {"nfs4", true, "is a network file system; syncs and locks may be unreliable"},
    {"cifs", true, "is a network file system; syncs and locks may be unreliable"},
    {"smb3", true, "is a network file system; syncs and locks may be unreliable"},
    {"fuse.sshfs", true, "is a network file system; syncs and locks may be unreliable"},
    {"vfat", true, "can lose files in a power failure and does not support large files"},
    {"exfat", true, "can lose files in a power failure"},
    {"fuseblk", false, "is slow and may lose files in a power failure"},
    {"overlay", false,
     "is a container file system; its data is lost when the container is removed"},
};

// The median of a few small synced writes, in ms. Negative: errno of what failed.
double sync_ms(const std::string& folder) {
  std::string path = folder + "/.covey-doctor";
  int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (fd < 0) return -errno;
  ::unlink(path.c_str());
  const std::string page(4096, 'x');
  std::vector<double> took;
  const uint64_t began = uv_hrtime();
  int failed = 0;
  while (took.size() < kSyncs && uv_hrtime() - began < kSyncsWithinNs && failed == 0) {
    uint64_t before = uv_hrtime();
    if (::write(fd, page.data(), page.size()) < 0 || ::fdatasync(fd) != 0) failed = errno;
    took.push_back(static_cast<double>(uv_hrtime() - before) / 1e6);
  }
  ::close(fd);
  if (failed != 0) return -failed;
  std::nth_element(took.begin(), took.begin() + took.size() / 2, took.end());
  return took[took.size() / 2];
}

void file_system(const Mount& mount, const std::string& label, Notes& notes) {
  for (const Unfit& unfit : kUnfit) {
    if (mount.type != unfit.type) continue;
    std::string seen = fmt::format("{}: {} {}", label, mount.type, unfit.why);
    std::string how =
        "move the directory to a dedicated ext4 or XFS disk (see docs/operate/disks.md)";
    unfit.bad ? notes.bad(seen, how) : notes.warning(seen, how);
  }
  if (mount.own_options.find(",ro,") != std::string::npos)
    notes.bad(label + ": mounted read-only, possibly after a disk error",
              "check `dmesg | tail`, then run: mount -o remount,rw " + mount.point);
  for (const char* off : {",nobarrier,", ",barrier=0,"})
    if (mount.own_options.find(off) != std::string::npos)
      notes.bad(label +
                    ": write barriers are disabled, so acknowledged writes can be lost in a power "
                    "failure",
                "run `mount -o remount,barrier=1 " + mount.point + "` and update /etc/fstab");
}

// The first of these files or folders whose changes need free space. On btrfs the node exempts them
// when it makes them.
std::string copied_one(const std::vector<std::string>& paths) {
  std::error_code error;
  for (const std::string& path : paths) {
    if (copy_on_write_at(standing(path)) == CopyOnWrite::kAlways) return path;
    if (!fs::exists(path, error)) continue;
    if (copied_on_write(path)) return path;
    for (const auto& entry : fs::directory_iterator(path, error))
      if (copied_on_write(entry.path())) return entry.path();
  }
  return "";
}

void disk(const Mount& mount, const std::string& folder, Notes& notes) {
  std::string label = fmt::format("{} ({} on {})", folder, mount.type, mount.source);
  file_system(mount, label, notes);
  struct statvfs space{};
  ::statvfs(folder.c_str(), &space);
  double free = static_cast<double>(space.f_bavail) * static_cast<double>(space.f_frsize);
  double all = static_cast<double>(space.f_blocks) * static_cast<double>(space.f_frsize);
  std::string left = fmt::format("{:.1f} of {:.1f} GiB free", free / kGiB, all / kGiB);
  if (free < all / 20)
    notes.bad(label + ": " + left,
              "delete objects, add a node (`covey invite`) or install a larger disk");
  else if (free < all / 10)
    notes.warning(label + ": " + left, "add a node (`covey invite`) or install a larger disk soon");
  double ms = sync_ms(folder);
  if (ms < 0)
    return notes.bad(
        fmt::format("{}: not writable: {}", label, std::strerror(static_cast<int>(-ms))),
        "chown covey " + folder + "    # or the user that runs Covey");
  std::string seen = fmt::format("{}: {}, sync latency {:.1f} ms", label, left, ms);
  const std::vector<std::string> unflushed = unflushed_usb_disks(sysfs_device(mount, folder));
  for (const std::string& name : unflushed)
    notes.warning(
        fmt::format(
            "{}, but Linux does not send flushes to USB disk {}, which reports \"write through\". "
            "If the disk has a write cache, acknowledged writes can be lost in a power failure",
            seen, name),
        fmt::format(
            "echo 'temporary write back' | sudo tee /sys/block/{}/device/scsi_disk/*/cache_type    "
            "# to make this permanent, see docs/operate/disks.md",
            name));
  if (ms < kSlowSyncMs && unflushed.empty()) notes.fine(seen);
  if (ms < kSlowSyncMs) return;
  notes.warning(
      std::move(seen),
      "every write waits for a sync; put `meta_dir` on an SSD and set journal = \"meta\"");
}

}  // namespace

bool full_disk_ends_node(const Config& config, Notes& notes) {
  const std::string journal = config.journal == "meta"
                                  ? config.meta_dir + "/journal"
                                  : MetaFolders(config.data_dirs.front()).journal();
  const std::string path = copied_one({config.meta_dir + "/meta.mdb", journal});
  if (path.empty()) return false;
  const Mount mount = mount_of(standing(path));
  const bool always = copy_on_write_at(standing(path)) == CopyOnWrite::kAlways;
  notes.warning(fmt::format("{} uses copy-on-write on {}; if the disk fills up, the node exits and "
                            "cannot start until space is freed",
                            path, mount.type),
                always ? "put `meta_dir` and the first data directory on ext4 or XFS, or keep "
                         "space free by deleting snapshots and lowering `disk_warning`"
                       : "make sure there is enough free space for a copy of the file, then "
                         "restart Covey, which will rewrite the file");
  return true;
}

void disks(const Config& config, Notes& notes) {
  std::map<std::string, bool> seen;  // each mount once
  std::vector<std::string> folders = {config.meta_dir};
  folders.insert(folders.end(), config.data_dirs.begin(), config.data_dirs.end());
  for (const std::string& configured : folders) {
    std::string folder = standing(configured);
    Mount mount = mount_of(folder);
    if (seen.emplace(mount.point, true).second) disk(mount, folder, notes);
  }
  full_disk_ends_node(config, notes);
}

}  // namespace covey
