#include "box/offline.h"

#include <fcntl.h>
#include <sodium.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "base/core/check.h"
#include "base/core/log.h"
#include "base/os/os_disk.h"
#include "base/os/os_rng.h"
#include "base/os/uv_loop.h"
#include "base/os/uv_pool.h"
#include "box/folder_keys.h"
#include "box/folders.h"
#include "box/metadata_place.h"

namespace covey {
namespace {

// Of a folder, or of the one in which it will be made.
class AsOwner {
 public:
  explicit AsOwner(std::filesystem::path folder) {
    struct stat info{};
    while (::stat(folder.c_str(), &info) != 0 && folder.has_relative_path())
      folder = folder.parent_path();
    if (::geteuid() != 0 || info.st_uid == 0) return;
    changed_ = ::setegid(info.st_gid) == 0 && ::seteuid(info.st_uid) == 0;
  }
  ~AsOwner() {
    if (changed_) CHECK(::seteuid(0) == 0 && ::setegid(0) == 0);
  }
  AsOwner(const AsOwner&) = delete;
  AsOwner& operator=(const AsOwner&) = delete;

 private:
  bool changed_ = false;
};

// -1 when a node holds it, or the folder is another user's.
int take_lock(const Config& config) {
  int fd = ::open((config.meta_dir + "/lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (fd >= 0 && ::flock(fd, LOCK_EX | LOCK_NB) != 0) {
    ::close(fd);
    fd = -1;
  }
  return fd;
}

Task<Status> with_lock(Runtime runtime, const Config& config,
                       const std::function<Task<Status>(Runtime)>& work) {
  CO_TRY_STATUS(co_await runtime.disk.make_dir(config.meta_dir));
  if (config.encrypt_folders) {
    for (const std::string& dir : config.data_dirs) {
      CO_TRY_STATUS(co_await runtime.disk.make_dir(dir));
    }
    CO_TRY(SecretRing secrets, load_secrets(config.secrets()));
    CO_TRY_STATUS(unlock_folders(config, secrets));
  }
  CO_TRY_STATUS(check_level(config));
  int lock = take_lock(config);
  if (lock < 0)
    co_return fail(ErrorCode::kAlreadyExists, "cannot lock " + config.meta_dir +
                                                  ": either a node is running or the directory "
                                                  "belongs to another user; stop the node first");
  Status done = co_await work(runtime);
  ::close(lock);
  co_return done;
}

}  // namespace

Status offline(const Config& config, const std::string& log_level,
               const std::function<Task<Status>(Runtime)>& work) {
  log_to_stderr();
  set_log_level(log_level);
  CHECK(sodium_init() >= 0);
  TRY_STATUS(prepare_folders(config));
  AsOwner owner(config.meta_dir);
  UvLoop loop("covey");
  UvPool cpu("cpu", 1), io("disk", 2);
  OsDisk disk(io);
  OsRng rng;
  return run_task(loop, with_lock(Runtime{loop, loop, rng, cpu, disk}, config, work));
}

}  // namespace covey
