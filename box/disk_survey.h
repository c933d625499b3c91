// DiskSurvey: what one directory on the command line of a disk set contains. All functions block.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "config/disk_set.h"

namespace covey {

// An operator creates this file to use an empty directory that appears to be unmounted.
inline constexpr const char* kAllowInitFile = "/allow-init";

struct DiskSurvey {
  DiskPlace place;
  std::string device;  // equal for directories that would fail together
  std::string error;   // why the directory cannot be used; empty: it can
  std::optional<DiskLabel> label;
  std::optional<std::string> settings;  // nullopt: the file is missing
  std::string root_key;
  bool has_secret = false;
  bool has_node = false;      // settings, metadata or blocks, with or without a label
  bool is_locked = false;     // by a process that uses the metadata
  bool allows_init = false;   // kAllowInitFile exists
  bool is_unmounted = false;  // according to /etc/fstab or to remember_places()
};

// Writes nothing. The test of the lock would disturb a member that is starting, so it is optional.
DiskSurvey survey_disk(const std::string& dir, bool test_lock);

// Whether a directory that was at `before` is now on the file system below its mount point.
bool looks_unmounted(const DiskPlace& before, const DiskPlace& now);
// Records the mount points on the system disk. If no disk is mounted, no label can tell that
// the directories ever had a store. Errors: kDenied, kIo.
Status remember_places(const std::vector<DiskPlace>& places);

// Errors: kInvalid (the directory belongs to MinIO).
Status refuse_minio_data(const std::string& dir);

}  // namespace covey
