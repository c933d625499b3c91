// NodeFolders: the folders of this node, ready for use. They are there, open if the kernel encrypts
// them, and locked: no other process runs on them.
#pragma once

#include <optional>

#include "base/async/disk.h"
#include "base/async/task.h"
#include "box/rebirth.h"
#include "config/config.h"
#include "peer/identity/secrets.h"

namespace covey {

class NodeFolders {
 public:
  // Everything outlives it.
  NodeFolders(const Config& config, Disk& disk) : config_(config), disk_(disk) {}
  // Gives up the lock.
  ~NodeFolders();
  NodeFolders(const NodeFolders&) = delete;
  NodeFolders& operator=(const NodeFolders&) = delete;

  // The cluster's secrets, which open the folders. Carries out a planned rebirth. Errors:
  // kAlreadyExists (another process runs on them), kNotImplemented (a later release has used them),
  // kDenied, kInvalid, kIo; each message says what to do.
  Task<Result<SecretRing>> open();
  // When this node took a new identity last. nullopt: it has its first one.
  const std::optional<Reborn>& last_rebirth() const { return last_rebirth_; }

 private:
  Status lock();

  const Config& config_;
  Disk& disk_;
  int lock_fd_ = -1;
  std::optional<Reborn> last_rebirth_;
};

}  // namespace covey
