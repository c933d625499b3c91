// Finds USB disks to which Linux sends no flushes. Many USB bridges report that the disk has no
// write cache although it has one, and a sync then returns before the data is safe.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace covey {

// The names, such as "sda", of those below a block device, also through partitions, RAID, LVM and
// LUKS. `device` is its directory in sysfs.
std::vector<std::string> unflushed_usb_disks(const std::filesystem::path& device);

}  // namespace covey
