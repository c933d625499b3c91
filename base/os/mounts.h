// Which file system a path stands on, and whether one is missing there.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace covey {

struct Mount {
  std::string point, type, source;  // "/mnt/usb", "ext4", "/dev/sda1"
  std::string root;                 // the folder of the file system that shows at `point`
  std::string options;              // of this mount: ",rw,noatime,"
  std::string own_options;          // of the file system: ",rw,errors=remount-ro,"
};
// `mounts`: as in /proc/self/mountinfo.
std::vector<Mount> all_mounts(std::string_view mounts);
// `path`: absolute, without links.
Mount mount_in(std::string_view mounts, const std::string& path);
Mount mount_of(const std::string& path);

// The mount point in `table`, as in /etc/fstab, that `path` stands on when all is mounted; empty:
// the root's.
std::string wanted_mount(std::string_view table, const std::string& path);
// The same, where nothing is mounted there now.
std::string missing_mount(const std::string& path);

// The directory in /sys of the block device below `folder`. It does not exist if there is none.
std::string sysfs_device(const Mount& mount, const std::string& folder);

// Of a folder or file that is not there yet: the folder in which it will be made, without links.
std::string standing(const std::string& path);

// All of a file of the system, such as those in /proc. Empty if it cannot be read.
std::string text_of_file(const char* path);

}  // namespace covey
