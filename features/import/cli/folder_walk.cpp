#include "features/import/cli/folder_walk.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/core/utf8.h"

namespace covey {
namespace {

// Null: errno says why.
std::shared_ptr<DIR> open_folder(int parent, const char* name, int flags) {
  const int fd = ::openat(parent, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC | flags);
  if (fd < 0) return nullptr;
  if (DIR* folder = ::fdopendir(fd)) return {folder, ::closedir};
  ::close(fd);
  return nullptr;
}

bool lose(FolderEntry& entry, std::string why) {
  entry.skipped = std::move(why), entry.lost = true;
  return true;
}

std::string cannot_read() { return fmt::format("cannot be read: {}", std::strerror(errno)); }

}  // namespace

Result<FolderWalk> FolderWalk::open(const std::string& folder, size_t key_bytes_max,
                                    const std::vector<std::string>& avoided, bool follows_links) {
  FolderWalk walk;
  walk.key_bytes_max_ = key_bytes_max, walk.follows_links_ = follows_links;
  struct stat info{};
  for (const std::string& path : avoided)
    if (::stat(path.c_str(), &info) == 0) walk.avoided_.emplace_back(info.st_dev, info.st_ino);
  std::shared_ptr<DIR> top = open_folder(AT_FDCWD, folder.c_str(), 0);
  if (!top) return fail(ErrorCode::kInvalid, fmt::format("directory {} {}", folder, cannot_read()));
  if (::fstat(::dirfd(top.get()), &info) == 0 && walk.avoids(info))
    return fail(ErrorCode::kInvalid,
                folder + " is one of this node's own directories; choose a different directory");
  walk.levels_.push_back({std::move(top), {}, {info.st_dev, info.st_ino}});
  return walk;
}

bool FolderWalk::avoids(const struct stat& folder) const {
  return std::ranges::count(avoided_, std::pair(folder.st_dev, folder.st_ino)) > 0;
}

std::optional<FolderEntry> FolderWalk::next() {
  while (!levels_.empty()) {
    FolderEntry entry;
    entry.parent = levels_.back().folder, entry.path = levels_.back().path;
    errno = 0;
    const dirent* found = ::readdir(entry.parent.get());
    if (!found) {
      const bool broken = errno != 0 && lose(entry, cannot_read());
      levels_.pop_back();
      if (broken) return entry;
      continue;
    }
    entry.name = found->d_name, entry.path += entry.name;
    if (entry.name != "." && entry.name != ".." && examine(entry)) return entry;
  }
  return std::nullopt;
}

bool FolderWalk::examine(FolderEntry& entry) {
  const int parent = ::dirfd(entry.parent.get());
  struct stat info{};
  if (::fstatat(parent, entry.name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0)
    return lose(entry, cannot_read());
  if (follows_links_ && S_ISLNK(info.st_mode)) {
    if (::fstatat(parent, entry.name.c_str(), &info, 0) != 0)
      return lose(entry, "the link target " + cannot_read());
    entry.open_flags = 0;
  }
  const std::pair id(info.st_dev, info.st_ino);
  if (S_ISDIR(info.st_mode)) entry.path += '/';
  if (S_ISLNK(info.st_mode))
    entry.skipped = kSkippedLink;
  else if (!S_ISDIR(info.st_mode) && !S_ISREG(info.st_mode))
    entry.skipped = "not a regular file (device, pipe or socket)";
  else if (S_ISDIR(info.st_mode) && avoids(info))
    entry.skipped = "one of this node's own directories";
  else if (follows_links_ && std::ranges::count(levels_, id, &Level::id) > 0)
    entry.skipped = "symbolic link to a parent directory";
  if (!entry.skipped.empty()) return true;
  if (!is_utf8(entry.name)) return lose(entry, "the name is not valid UTF-8; rename it");
  if (entry.path.size() > key_bytes_max_)
    return lose(entry, "the key would be longer than 1024 bytes; shorten the path");
  if (S_ISREG(info.st_mode)) return entry.size = static_cast<uint64_t>(info.st_size), true;
  std::shared_ptr<DIR> below = open_folder(parent, entry.name.c_str(), entry.open_flags);
  if (!below) return lose(entry, cannot_read());
  levels_.push_back({std::move(below), entry.path, id});
  return false;
}

}  // namespace covey
