// The disks under meta_dir and data_dirs: what file systems they are, how full, how fast they sync.
#pragma once

#include "config/config.h"
#include "doctor/finding.h"

namespace covey {

void disks(const Config& config, Notes& notes);
// Whether the metadata stands where a full disk could stop it, as on ZFS: then it says so.
bool full_disk_ends_node(const Config& config, Notes& notes);

}  // namespace covey
