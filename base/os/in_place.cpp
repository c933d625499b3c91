#include "base/os/in_place.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <vector>

#include "base/core/limits.h"
#include "base/os/blocking_files.h"

namespace covey {
namespace {

namespace fs = std::filesystem;

constexpr uint64_t kZfsMagic = 0x2fc12fc1, kBcachefsMagic = 0xca451a4e;
constexpr uint64_t kSpaceLeftMin = 64 * kMiB;  // beside what is written anew
constexpr size_t kCopyBytes = 1 * kMiB;

bool is_exempt(int fd) {
  int flags = 0;
  return ::ioctl(fd, FS_IOC_GETFLAGS, &flags) == 0 && (flags & FS_NOCOW_FL) != 0;
}

// REQUIRES: it is a folder or an empty file.
bool exempt(int fd) {
  int flags = 0;
  if (::ioctl(fd, FS_IOC_GETFLAGS, &flags) != 0) return false;
  flags = (flags | FS_NOCOW_FL) & ~FS_COMPR_FL;  // the kernel refuses both together
  return ::ioctl(fd, FS_IOC_SETFLAGS, &flags) == 0 && is_exempt(fd);
}

Status copy_bytes(int from, int to, const std::string& path) {
  std::vector<char> buffer(kCopyBytes);
  for (;;) {
    const ssize_t n = ::read(from, buffer.data(), buffer.size());
    if (n == 0) return {};
    if (n < 0) return file_error("read", path);
    for (ssize_t done = 0; done < n;) {
      const ssize_t written = ::write(to, buffer.data() + done, static_cast<size_t>(n - done));
      if (written < 0) return file_error("write", path);
      done += written;
    }
  }
}

// Not by sharing its blocks: those would be copied on write again.
Status write_anew(const std::string& path) {
  const std::string fresh = path + ".new";
  ::unlink(fresh.c_str());
  Fd from(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat info{};
  if (from.value < 0 || ::fstat(from.value, &info) != 0) return file_error("open", path);
  Fd to(::open(fresh.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, info.st_mode & 0777));
  if (to.value < 0) return file_error("create", fresh);
  Status done;
  if (exempt(to.value)) {
    done = copy_bytes(from.value, to.value, fresh);
    if (done && ::fsync(to.value) != 0) done = file_error("sync", fresh);
    if (done && ::rename(fresh.c_str(), path.c_str()) != 0) done = file_error("rename", fresh);
    if (done) return done;
  }
  ::unlink(fresh.c_str());
  return done;
}

bool has_room(const std::string& folder, uint64_t bytes) {
  struct statfs space{};
  return ::statfs(folder.c_str(), &space) == 0 &&
         uint64_t{space.f_bavail} * static_cast<uint64_t>(space.f_bsize) >= bytes + kSpaceLeftMin;
}

}  // namespace

CopyOnWrite copy_on_write(uint64_t file_system) {
  if (file_system == BTRFS_SUPER_MAGIC) return CopyOnWrite::kUnlessAsked;
  const bool always = file_system == kZfsMagic || file_system == kBcachefsMagic;
  return always ? CopyOnWrite::kAlways : CopyOnWrite::kNever;
}

CopyOnWrite copy_on_write_at(const std::string& path) {
  struct statfs info{};
  if (::statfs(path.c_str(), &info) != 0) return CopyOnWrite::kNever;
  return copy_on_write(static_cast<uint32_t>(info.f_type));
}

bool copied_on_write(const std::string& path) {
  const CopyOnWrite kind = copy_on_write_at(path);
  if (kind != CopyOnWrite::kUnlessAsked) return kind == CopyOnWrite::kAlways;
  Fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  return fd.value >= 0 && !is_exempt(fd.value);
}

Status keep_in_place(const std::string& folder, std::string_view prefix) {
  if (copy_on_write_at(folder) != CopyOnWrite::kUnlessAsked) return {};
  Fd dir(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (dir.value < 0) return file_error("open", folder);
  if (!exempt(dir.value)) return {};
  std::error_code error;
  bool changed = false;
  for (const auto& entry : fs::directory_iterator(folder, error)) {
    const std::string name = entry.path().filename(), path = entry.path();
    if (!name.starts_with(prefix) || name.ends_with(".new") || !entry.is_regular_file(error) ||
        !copied_on_write(path))
      continue;
    const uint64_t bytes = entry.file_size(error);
    if (!has_room(folder, bytes))
      return fail(ErrorCode::kNoSpace,
                  fmt::format("not enough free space to rewrite {} without copy-on-write; until "
                              "the file is rewritten, a full disk will stop this node",
                              path));
    TRY_STATUS(write_anew(path));
    changed = true;
  }
  if (changed && ::fsync(dir.value) != 0) return file_error("sync", folder);
  return {};
}

}  // namespace covey
