#include "doctor/disks.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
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
    {"tmpfs", true, "is memory: all is gone when the box restarts"},
    {"ramfs", true, "is memory: all is gone when the box restarts"},
    {"nfs", true, "is on the network: syncs and locks may not hold"},
    {"nfs4", true, "is on the network: syncs and locks may not hold"},
    {"cifs", true, "is on the network: syncs and locks may not hold"},
    {"smb3", true, "is on the network: syncs and locks may not hold"},
    {"fuse.sshfs", true, "is on the network: syncs and locks may not hold"},
    {"vfat", true, "loses files when the power fails, and takes no large ones"},
    {"exfat", true, "loses files when the power fails"},
    {"fuseblk", false, "is slow, and may lose files when the power fails"},
    {"overlay", false, "is a container's own: all is gone with the container"},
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
    std::string how = "move the folder to an ext4 or xfs disk of its own (docs/operate/disks.md)";
    unfit.bad ? notes.bad(seen, how) : notes.warning(seen, how);
  }
  if (mount.own_options.find(",ro,") != std::string::npos)
    notes.bad(label + ": it is mounted read-only, perhaps after a fault",
              "dmesg | tail; then: mount -o remount,rw " + mount.point);
  for (const char* off : {",nobarrier,", ",barrier=0,"})
    if (mount.own_options.find(off) != std::string::npos)
      notes.bad(label + ": without write barriers a power cut loses what was acknowledged",
                "mount -o remount,barrier=1 " + mount.point + ", and in /etc/fstab");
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

fs::path sysfs_device(const Mount& mount, const std::string& folder) {
  struct stat info {};
  if (::stat(folder.c_str(), &info) == 0 && major(info.st_dev) != 0)
    return fmt::format("/sys/dev/block/{}:{}", major(info.st_dev), minor(info.st_dev));
  std::error_code error;  // Btrfs reports a device number of its own
  return "/sys/class/block" / fs::weakly_canonical(mount.source, error).filename();
}

void disk(const Mount& mount, const std::string& folder, Notes& notes) {
  std::string label = fmt::format("{} ({} on {})", folder, mount.type, mount.source);
  file_system(mount, label, notes);
  struct statvfs space {};
  ::statvfs(folder.c_str(), &space);
  double free = static_cast<double>(space.f_bavail) * static_cast<double>(space.f_frsize);
  double all = static_cast<double>(space.f_blocks) * static_cast<double>(space.f_frsize);
  std::string left = fmt::format("{:.1f} of {:.1f} GiB free", free / kGiB, all / kGiB);
  if (free < all / 20)
    notes.bad(label + ": " + left, "delete objects, add a node (covey invite) or a larger disk");
  else if (free < all / 10)
    notes.warning(label + ": " + left, "add a node (covey invite) or a larger disk soon");
  double ms = sync_ms(folder);
  if (ms < 0)
    return notes.bad(
        fmt::format("{}: cannot write there: {}", label, std::strerror(static_cast<int>(-ms))),
        "chown covey " + folder + "    # or whoever covey runs as");
  std::string seen = fmt::format("{}: {}, a sync takes {:.1f} ms", label, left, ms);
  const std::vector<std::string> unflushed = unflushed_usb_disks(sysfs_device(mount, folder));
  for (const std::string& name : unflushed)
    notes.warning(
        fmt::format("{}, but Linux sends no flushes to the USB disk {}, which reports \"write "
                    "through\". If it has a write cache, a power cut loses acknowledged writes",
                    seen, name),
        fmt::format("echo 'temporary write back' | sudo tee /sys/block/{}/device/scsi_disk/*/"
                    "cache_type    # docs/operate/disks.md makes this permanent",
                    name));
  if (ms < kSlowSyncMs && unflushed.empty()) notes.fine(seen);
  if (ms < kSlowSyncMs) return;
  notes.warning(std::move(seen),
                "every write waits for that: an SSD for `meta_dir`, and journal = \"meta\"");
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
  notes.warning(
      fmt::format("{} stands on {}, which writes each change to a new place: when that disk is "
                  "full this node ends, and cannot start until there is space",
                  path, mount.type),
      always
          ? "let `meta_dir` and the first of `data_dirs` stand on ext4 or xfs, or keep space free "
            "there: delete snapshots, set `disk_warning` lower"
          : "with as much space free as that file has, restart covey: it is written anew then");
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
