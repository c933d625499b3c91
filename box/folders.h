// The folders of covey.toml and the package's service, which may write to /var/lib/covey and
// /etc/covey only. Other folders need a drop-in for the unit, and the service's user as their
// owner.
#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"
#include "box/unit_files.h"
#include "config/config.h"

namespace covey {

// The drop-in that the unit needs for these settings; empty: none.
std::string unit_drop_in(const Config& config);

// As root, before the service starts: makes the folders, gives them to its user, and lets the unit
// write there. Does nothing if no service is installed. Returns notes for the operator. Errors:
// kInvalid (the service cannot use a folder: the message says why), kIo.
Result<std::vector<std::string>> prepare_folders(const Config& config);

// For a service that could not start: the folder or file that it may not use, and the command with
// which root fixes that. Empty: there is another reason.
std::string closed_folder(const Config& config);

// Checks that no folder lacks its disk, before anything is created there. A folder with a node's
// files is always fine. Errors: kDenied (the message says what to mount).
Status disks_mounted(const Config& config);

}  // namespace covey
