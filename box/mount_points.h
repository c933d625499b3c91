// MountPoints: the file `mounts` in meta_dir says on which file system each data folder was last.
// So a folder whose disk is not mounted is not taken for an empty one. The file is read before the
// metadata store is opened, whose journal may be on that disk.
#pragma once

#include <string>

#include "base/core/result.h"
#include "config/config.h"

namespace covey {

// The topmost folder of the file system that `path` is on, or will be on when it is made.
std::string mount_point_of(const std::string& path);
// Whether the folder has what a node leaves there, or what an operator makes to go on without it.
bool is_data_dir_in_use(const std::string& dir);
// The error for an empty folder whose disk is not mounted. `point`: where it was; may be empty.
std::unexpected<Error> not_mounted(const std::string& dir, const std::string& point);

// Writes nothing. Errors: kDenied (a disk is not mounted: says what to do), kIo.
Status check_mount_points(const Config& config);
// Whether the file names the folder. Earlier releases wrote none.
bool knows_mount_point(const Config& config, const std::string& dir);
// Errors: kDenied, kIo.
Status keep_mount_points(const Config& config);

}  // namespace covey
