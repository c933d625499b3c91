// The files for systemd that `covey prepare` writes, so that the service waits for its disks, keeps
// running when one of them disappears, and uses it again when it returns.
#pragma once

#include <map>
#include <set>
#include <string>

#include "base/core/result.h"

namespace covey {

inline constexpr const char* kUnitDropIn = "/etc/systemd/system/covey.service.d/folders.conf";

// The lines of [Unit] that mount the disks of these directories before the service starts.
std::string wait_for_mounts(const std::set<std::string>& directories);

using RemovableDisks = std::map<std::string, std::string>;  // the device for each mount point
using UnitFiles = std::map<std::string, std::string>;       // the text for each path
// Units that restart a running service when one of the disks is plugged in again.
UnitFiles units_for_returning(const RemovableDisks& disks);

// Writes the files, removes those of earlier calls that are not among them, and reloads systemd if
// anything has changed. Errors: kIo.
Status install_unit_files(const UnitFiles& files);

}  // namespace covey
