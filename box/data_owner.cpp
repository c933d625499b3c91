#include "box/data_owner.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <optional>

#include "base/core/codec.h"
#include "base/core/log.h"
#include "base/os/blocking_files.h"
#include "base/os/mounts.h"
#include "box/mount_points.h"
#include "store/meta/node_rows.h"

namespace covey {
namespace {

constexpr size_t kOwnerBytesMax = 256;
constexpr std::string_view kOwnerLine = "covey node ";

std::string owner_file(const std::string& dir) { return dir + "/owner"; }

// nullopt: nobody's.
Result<std::optional<NodeId>> read_owner(const std::string& dir) {
  std::string path = owner_file(dir);
  int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0 && errno == ENOENT) return std::optional<NodeId>();
  if (fd < 0) return file_error("open", path);
  char text[kOwnerBytesMax];
  ssize_t n = ::read(fd, text, sizeof text);
  ::close(fd);
  if (n < 0) return file_error("read", path);
  std::string_view line(text, static_cast<size_t>(n));
  line = line.substr(0, line.find('\n'));
  std::optional<NodeId> owner;
  if (line.starts_with(kOwnerLine)) owner = NodeId::from_hex(line.substr(kOwnerLine.size()));
  if (!owner)
    return fail(ErrorCode::kCorrupt,
                path + " does not contain a node ID; if " + dir +
                    " contains this node's data, remove that file and restart the node");
  return owner;
}

Status write_owner(const std::string& dir, const NodeId& node) {
  TRY_STATUS(write_synced(owner_file(dir), std::string(kOwnerLine) + node.hex() + "\n"));
  return sync_folder(dir);
}

std::string row_of(const std::string& dir) { return node_row_key("data-dir/") + dir; }

}  // namespace

Task<Status> own_data_dirs(const Config& config, const NodeId& self, bool fresh, Kv& kv) {
  for (const std::string& dir : config.data_dirs) {
    CO_TRY(std::optional<NodeId> owner, read_owner(dir));
    CO_TRY(auto known, kv.get(row_of(dir)));
    const std::string point = mount_point_of(dir);
    const bool mount = point != "/";
    if (owner && *owner != self && !fresh)
      co_return fail(
          ErrorCode::kDenied,
          fmt::format("{} belongs to node {}, but the metadata in {} belongs to node {}. If disks "
                      "were swapped, swap them back. To use the directory for this node anyway, "
                      "remove {} and restart the node",
                      dir, short_name(*owner), config.meta_dir, short_name(self), owner_file(dir)));
    // An earlier release noted only that the folder had a disk of its own, not where it was
    // mounted. So an empty folder passes only if it is a mount point itself.
    if (known && known->bytes == "mount" && !knows_mount_point(config, dir) &&
        !is_data_dir_in_use(dir) && point != standing(dir))
      co_return not_mounted(dir, "");
    if (!owner && known)
      log_error("this node's data is missing from {}; it will be fetched from the other nodes",
                dir);
    if (owner && *owner != self)
      log_info("{} previously belonged to node {}; blocks that are still needed will be reused",
               dir, short_name(*owner));
    if (!owner || *owner != self) {
      CO_TRY_STATUS(write_owner(dir, self));
    }
    std::string kind = mount ? "mount" : "folder";
    if (known && known->bytes == kind) continue;
    WriteBatch batch;
    batch.put(row_of(dir), std::move(kind));
    batch.use_reserve();
    CO_TRY_STATUS(co_await kv.write(std::move(batch)));
  }
  // A node has to start on a full disk, too.
  if (Status kept = keep_mount_points(config); !kept)
    log_warn("cannot record the mount points of the data directories: {}", kept.error().message);
  co_return Status();
}

Status release_data_dir(const std::string& dir) {
  std::string path = owner_file(dir);
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) return file_error("remove", path);
  return {};
}

Result<std::optional<NodeId>> owner_of_data_dir(const std::string& dir) { return read_owner(dir); }

}  // namespace covey
