// DiskSet: the disks of one machine that form a store, with one cluster member on each
// (docs/internals/adr/0041-disk-sets.md). Every disk has a copy of it in `disk-set.json`.
#pragma once

#include <string>
#include <vector>

#include "config/config.h"

namespace covey {

inline constexpr uint32_t kSetDisksMax = 16;
inline constexpr const char* kDiskSetFile = "/disk-set.json";
inline constexpr const char* kRootKeyFile = "/root-key";

// Where a directory is. Both of the last two change when its disk is not mounted.
struct DiskPlace {
  std::string path;
  std::string mount_point;
  std::string path_in_file_system;  // inside a container, the only one that changes
  bool operator==(const DiskPlace&) const = default;
};

struct DiskSet {
  struct Disk {
    DiskPlace place;         // where it was last used
    bool is_listed = false;  // on the latest command line
    bool operator==(const Disk&) const = default;
  };
  std::string id;
  uint64_t generation = 0;  // counts changes; the highest one is current
  bool is_created = false;  // the cluster exists, so no member may create one
  std::string zone;         // unless the settings name one
  uint16_t first_port = 0;  // of 2 * kSetDisksMax loopback ports, unless the settings name others
  std::vector<Disk> disks;  // disk number N is disks[N - 1]
  // The files that all disks share. A file that differs from this text was changed on its disk.
  std::string settings, root_key;

  uint32_t listed_disks() const;
  bool operator==(const DiskSet&) const = default;
};

struct DiskLabel {
  DiskSet set;
  uint32_t number = 0;  // of the disk that has this label
  bool operator==(const DiskLabel&) const = default;
};

// The member name of a disk: "disk3".
std::string disk_name(uint32_t number);

// Errors: kNotFound (the directory is not a disk of a set), kIo, kCorrupt.
Result<DiskLabel> load_disk_label(const std::string& dir);
// Atomic and durable. Errors: kDenied, kIo.
Status save_disk_label(const std::string& dir, const DiskLabel& label);

// Derives one member's name, ports, seeds and share of memory from the shared settings.
// Errors: kInvalid (a setting cannot be shared).
Status apply_disk_label(const DiskLabel& label, Config& config);

// Expands MinIO's notation: "/data{1...4}", "/mnt/d{01...12}/covey".
// Errors: kInvalid (a malformed range, or more than kSetDisksMax paths).
Result<std::vector<std::string>> expand_ranges(std::vector<std::string> paths);

}  // namespace covey
