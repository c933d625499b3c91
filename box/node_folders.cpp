#include "box/node_folders.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/core/log.h"
#include "box/folder_keys.h"
#include "box/folders.h"
#include "box/metadata_place.h"
#include "box/mount_points.h"

namespace covey {

NodeFolders::~NodeFolders() {
  if (lock_fd_ >= 0) ::close(lock_fd_);
}

Task<Result<SecretRing>> NodeFolders::open() {
  CO_TRY_STATUS(disks_mounted(config_));
  CO_TRY_STATUS(check_mount_points(config_));
  CO_TRY_STATUS(co_await disk_.make_dir(config_.meta_dir));
  for (const std::string& dir : config_.data_dirs) {
    CO_TRY_STATUS(co_await disk_.make_dir(dir));
  }
  CO_TRY(SecretRing secrets, load_secrets(config_.secrets()));
  CO_TRY(bool sealed, seal_if_plain(config_.secrets()));
  if (sealed)
    log_warn(
        "{} is now encrypted, but its previous contents may still be recoverable from the disk; "
        "run `covey secret rotate`",
        config_.secret_file);
  CO_TRY_STATUS(unlock_folders(config_, secrets));
  CO_TRY_STATUS(check_mount_points(config_));  // an encrypted meta_dir could not be read before
  CO_TRY_STATUS(lock());
  CO_TRY_STATUS(check_level(config_));
  CO_TRY_STATUS(finish_rebirth(config_));
  CO_TRY(last_rebirth_, covey::last_rebirth(config_));
  co_return secrets;
}

Status NodeFolders::lock() {
  std::string path = config_.meta_dir + "/lock";
  lock_fd_ = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (lock_fd_ < 0)
    return fail(ErrorCode::kIo, "cannot open " + path +
                                    "; check that the current user owns the metadata directory");
  if (::flock(lock_fd_, LOCK_EX | LOCK_NB) != 0)
    return fail(ErrorCode::kAlreadyExists,
                "another covey process is using " + config_.meta_dir + "; stop it first");
  return {};
}

}  // namespace covey
