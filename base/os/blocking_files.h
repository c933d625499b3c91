// Calls on files that block their thread: for a node's start, for commands and for pool work.
#pragma once

#include <unistd.h>

#include <cstdint>
#include <string>

#include "base/core/result.h"

namespace covey {

// Owns a file descriptor. Negative: none.
struct Fd {
  explicit Fd(int fd) : value(fd) {}
  ~Fd() {
    if (value >= 0) ::close(value);
  }
  Fd(const Fd&) = delete;
  Fd& operator=(const Fd&) = delete;
  int value;
};

// "cannot VERB PATH" with the reason in errno. The errors of all three: kNoSpace, kIo.
std::unexpected<Error> file_error(std::string_view verb, const std::string& path);
Status sync_folder(const std::string& path);
// Replaces the file atomically, with mode 0600. The new name is durable after sync_folder().
Status write_synced(const std::string& path, const std::string& text);

// Reads until the end of the file, an error or `bytes_max`, and returns what came before.
std::string read_up_to(int fd, size_t bytes_max);
// Starts reading [begin, end) into the page cache. An unreadable sector is no error.
void prefetch_file(int fd, uint64_t begin, uint64_t end);

}  // namespace covey
