// The supervisor of a disk set: the one process that the user starts. It binds the S3 and console
// ports, runs one member for each usable disk as a child process, and restarts them.
#pragma once

#include <functional>

#include "box/disk_store.h"
#include "config/bootstrap.h"

namespace covey {

// A member that exits with this status stays down until its disk is replaced, or until a second
// member does the same.
inline constexpr int kExitNoRestart = 4;

// Runs in the child process, and returns its exit status.
using ServeMember = std::function<int(const Config&, const Bootstrap*)>;

// Returns after SIGTERM or SIGINT, when all members have stopped. `config` is from store.open().
// REQUIRES: the process has one thread. Errors: kUnavailable (the store could not start).
Status supervise_disks(DiskStore& store, const Config& config, Bootstrap bootstrap,
                       const ServeMember& serve);

}  // namespace covey
