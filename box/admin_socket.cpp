#include "box/admin_socket.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/log.h"
#include "peer/identity/private_file.h"

namespace covey {
namespace {

std::string socket_note(const Config& config) { return config.admin_socket() + ".path"; }

// Unique to the folder: a copy of meta_dir must not lead to the node of the original.
std::string socket_name(const Config& config) {
  struct stat meta{};
  (void)::stat(config.meta_dir.c_str(), &meta);
  return fmt::format("/{}-{}.sock", meta.st_dev, meta.st_ino);
}

// Any user can create a folder of this name, and commands send secrets to the socket in it.
bool is_private_socket_folder(const std::string& folder) {
  struct stat info{};
  return ::lstat(folder.c_str(), &info) == 0 && S_ISDIR(info.st_mode) &&
         (info.st_mode & 077) == 0 && folder.ends_with(fmt::format("/covey-{}", info.st_uid));
}

}  // namespace

Status open_admin_socket(const Config& config,
                         const std::function<Status(const std::string&)>& listen) {
  ::unlink(socket_note(config).c_str());
  Status usual = listen(config.admin_socket());
  if (!usual.is(ErrorCode::kInvalid)) return usual;
  ::unlink(config.admin_socket().c_str());  // a failed attempt may leave a regular file
  for (const char* parent : {"/dev/shm", "/tmp"}) {
    const std::string folder = fmt::format("{}/covey-{}", parent, ::geteuid());
    const std::string path = folder + socket_name(config);
    ::mkdir(folder.c_str(), 0700);
    if (!is_private_socket_folder(folder) || !listen(path)) continue;
    log_info("{}; using {} as the admin socket instead", usual.error().message, path);
    return replace_private(socket_note(config), path);
  }
  return fail(
      ErrorCode::kInvalid,
      usual.error().message +
          ". Move meta_dir to a file system that supports Unix sockets, or make /dev/shm writable");
}

std::string find_admin_socket(const Config& config) {
  const std::string path = read_private(socket_note(config)).value_or("");
  const std::string folder = path.substr(0, path.rfind('/'));
  return is_private_socket_folder(folder) ? folder + socket_name(config) : config.admin_socket();
}

}  // namespace covey
