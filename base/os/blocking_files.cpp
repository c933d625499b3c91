#include "base/os/blocking_files.h"

#include <fcntl.h>
#include <fmt/core.h>

#include <algorithm>
#include <cerrno>
#include <system_error>

#include "base/os/descriptors.h"

namespace covey {

std::unexpected<Error> file_error(std::string_view verb, const std::string& path) {
  const ErrorCode code = file_error_code(errno);
  const std::string why = std::generic_category().message(errno);
  return fail(code, fmt::format("cannot {} {}: {}", verb, path, why));
}

Status sync_folder(const std::string& path) {
  const Fd fd(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (fd.value < 0) return file_error("open", path);
  if (::fsync(fd.value) != 0) return file_error("sync", path);
  return {};
}

Status write_synced(const std::string& path, const std::string& text) {
  const std::string fresh = path + ".new";
  const Fd fd(::open(fresh.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (fd.value < 0) return file_error("create", fresh);
  if (::write(fd.value, text.data(), text.size()) != std::ssize(text) || ::fsync(fd.value) != 0)
    return file_error("write", fresh);
  if (::rename(fresh.c_str(), path.c_str()) != 0) return file_error("rename", fresh);
  return {};
}

std::string read_up_to(int fd, size_t bytes_max) {
  std::string text(bytes_max, '\0');
  size_t size = 0;
  while (size < text.size()) {
    const ssize_t n = ::read(fd, text.data() + size, text.size() - size);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) break;
    size += static_cast<size_t>(n);
  }
  text.resize(size);
  return text;
}

void prefetch_file(int fd, uint64_t begin, uint64_t end) {
  // Linux cuts a longer request to the device's limit, which may be this low.
  constexpr uint64_t kStepBytes = uint64_t{128} * 1024;
  for (uint64_t at = begin; at < end; at += kStepBytes)
    (void)::posix_fadvise(fd, static_cast<off_t>(at),
                          static_cast<off_t>(std::min(end - at, kStepBytes)), POSIX_FADV_WILLNEED);
}

}  // namespace covey
