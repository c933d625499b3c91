// SocketPath: a name for the file of a Unix socket that fits the kernel's limit of 107 bytes.
#pragma once

#include <fcntl.h>
#include <sys/un.h>
#include <unistd.h>

#include <string>

namespace covey {

class SocketPath {
 public:
  // A longer path is named through its open folder. It stays as it is if that cannot be opened.
  explicit SocketPath(std::string path) : name_(std::move(path)) {
    const size_t slash = name_.rfind('/');
    if (name_.size() < sizeof(sockaddr_un::sun_path) || slash == std::string::npos) return;
    folder_ = ::open(name_.substr(0, slash).c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (folder_ >= 0) name_.replace(0, slash, "/proc/self/fd/" + std::to_string(folder_));
  }
  SocketPath(const SocketPath&) = delete;
  SocketPath& operator=(const SocketPath&) = delete;
  ~SocketPath() {
    if (folder_ >= 0) ::close(folder_);
  }

  // Good in this process, while the object lives.
  const std::string& name() const { return name_; }

 private:
  std::string name_;
  int folder_ = -1;
};

}  // namespace covey
