#include "box/disk_watch.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "base/core/human.h"
#include "base/core/text.h"
#include "base/os/mounts.h"
#include "store/block/segment_options.h"

namespace covey {
namespace {

// A disk that is sold as 1 TB has less once there is a file system on it: by up to this part.
constexpr uint64_t kSoldAsMore = 10;

// 0: not known.
uint64_t device_of(const std::string& folder) {
  struct stat info;
  return ::stat(folder.c_str(), &info) == 0 ? info.st_dev : 0;
}

std::string stamp_blocking(const std::string& folder) {
  struct stat info;
  if (::stat(folder.c_str(), &info) != 0) return {};
  // Unlike stat(), this fails on an ext4 that has shut down. It needs no disk either.
  if (::getxattr(folder.c_str(), "user.covey", nullptr, 0) < 0 && errno == EIO) return {};
  // A disk that was unplugged stays mounted, and stat() still answers for it.
  const std::string device =
      fmt::format("/sys/dev/block/{}:{}", major(info.st_dev), minor(info.st_dev));
  return fmt::format("{} {} {} {}.{} {}.{}", device, ::access(device.c_str(), F_OK), info.st_ino,
                     info.st_mtim.tv_sec, info.st_mtim.tv_nsec, info.st_ctim.tv_sec,
                     info.st_ctim.tv_nsec);
}

}  // namespace

DiskWatch::DiskWatch(const Config& config, Disk& disk) : config_(config), disk_(disk) {
  for (const std::string& dir : config.data_dirs) add(dir, &One::data);
  add(config.meta_dir, &One::tables);
  add(config.journal == "meta" ? config.meta_dir : config.data_dirs.front(), &One::journal);
  for (One& one : disks_) {
    auto is_slow = [&config](const std::string& folder) {
      const auto at = std::find(config.data_dirs.begin(), config.data_dirs.end(), folder);
      return config.slow_dirs.contains(static_cast<size_t>(at - config.data_dirs.begin()));
    };
    one.slow = std::all_of(one.folders.begin(), one.folders.end(), is_slow);
  }
}

void DiskWatch::add(const std::string& folder, bool One::* what) {
  const uint64_t device = device_of(folder);
  auto at = std::find(devices_.begin(), devices_.end(), device);
  const auto place = static_cast<size_t>(at - devices_.begin());
  if (at == devices_.end() || device == 0) devices_.push_back(device), disks_.emplace_back();
  One& disk = disks_[device == 0 ? disks_.size() - 1 : place];
  if (std::find(disk.folders.begin(), disk.folders.end(), folder) == disk.folders.end())
    disk.folders.push_back(folder);
  disk.*what = true;
}

void DiskWatch::use(Kv& kv, std::function<Task<Status>()> room_for_block,
                    std::function<bool(const std::string&)> is_usable) {
  kv_ = &kv;
  is_usable_ = std::move(is_usable);
  room_for_block_ = std::move(room_for_block);
}

// A disk that is missing keeps its last figures. An empty mount point would give those of another
// disk, and a change of the capacity moves data.
Task<Status> DiskWatch::measure() {
  for (size_t i = 0; i < disks_.size(); ++i) {
    const bool is_in_use = disks_[i].data && kv_ != nullptr;
    const std::string path = disks_[i].folders.front() + (is_in_use ? "/segments" : "");
    Result<DiskSpace> space = co_await disk_.space(path);
    if (!space && is_in_use) continue;  // store/block/segment_watch.h reports it
    CO_TRY(disks_[i].space, std::move(space));
  }
  if (kv_) rows_ = full_disk(*kv_);
  if (!room_for_block_) co_return Status();
  Status room = co_await room_for_block_();
  if (room || room.is(ErrorCode::kNoSpace)) no_room_ = !room;
  co_return Status();
}

DiskSpace DiskWatch::data_space() const {
  DiskSpace sum;
  for (const One& disk : disks_)
    if (disk.data)
      sum.total_bytes += disk.space.total_bytes, sum.free_bytes += disk.space.free_bytes;
  return sum;
}

BoxSpace DiskWatch::space(const Blocks::Usage& blocks) const {
  const RowSpace rows = space_of(*kv_);
  BoxSpace box;
  box.capacity_bytes = offered_bytes(config_, data_space());
  box.block_bytes = blocks.used_bytes, box.garbage_bytes = blocks.reclaimable_bytes;
  box.row_bytes = rows.used_bytes;
  if (config_.role == NodeRole::kArbiter)
    box.reserved_bytes = box.capacity_bytes / kArbiterRowsShare;
  if (!config_.slow_dirs.empty()) box.slow = {blocks.slow_bytes, 0};
  for (const One& disk : disks_) {
    if (std::ranges::none_of(disk.folders, is_usable_)) continue;
    if (disk.slow) box.slow->free_bytes += disk.space.free_bytes;
    if (disk.data)
      box.free_bytes.push_back(disk.space.free_bytes);
    else if (disk.tables)
      box.rows_free_bytes = disk.space.free_bytes + rows.reusable_bytes;
  }
  box.refuses = no_room_ || rows_ != KvFull::kNo;
  return box;
}

std::optional<Problem> DiskWatch::smaller_than_set() const {
  const uint64_t wanted = config_.capacity_bytes, there = data_space().total_bytes;
  if (wanted <= there) return std::nullopt;
  Problem problem;
  problem.kind = "capacity-not-there", problem.node = config_.name;
  const bool nearly = there >= wanted - wanted / kSoldAsMore;
  problem.severity = nearly ? Severity::kNote : Severity::kWarning;
  problem.what = fmt::format(
      "node {}: `capacity` is {}, but the disks in data_dirs provide only {}, so that size is used",
      config_.name, human_size(wanted), human_size(there));
  if (!nearly) problem.next.emplace_back("check that all disks are mounted: findmnt");
  problem.next.push_back(
      fmt::format("reduce `capacity` in {} to at most that size, or remove the setting to use all "
                  "available space",
                  config_.file));
  return problem;
}

// Writes during a check or a snapshot make the file grow, and compacting it needs a second copy.
bool DiskWatch::is_tight_for_rows(const One& disk) const {
  if (!disk.tables || kv_ == nullptr) return false;
  const RowSpace rows = space_of(*kv_);
  return disk.space.free_bytes + rows.reusable_bytes < rows.used_bytes / 2;
}

std::vector<Problem> DiskWatch::problems() const {
  std::vector<Problem> problems;
  if (auto less = smaller_than_set()) problems.push_back(std::move(*less));
  for (const One& disk : disks_) {
    const bool rows =
        (rows_ == KvFull::kTables && disk.tables) || (rows_ == KvFull::kJournal && disk.journal);
    if (rows || (no_room_ && disk.data)) {
      const bool has_reserve = !rows && config_.role == NodeRole::kArbiter;
      problems.push_back(has_reserve ? full_arbiter(disk) : full(disk, rows));
      continue;
    }
    const uint64_t total = disk.space.total_bytes, used = total - disk.space.free_bytes;
    if (total == 0 || config_.disk_warning_percent >= 100 ||
        (used < total / 100 * config_.disk_warning_percent && !is_tight_for_rows(disk)))
      continue;
    Problem problem = full(disk, false);
    problem.kind = "disk-nearly-full", problem.severity = Severity::kWarning;
    problem.what = fmt::format("node {0}: the disk containing {2} is {1}% full ({3} free)",
                               config_.name, used / (total / 100), joined(disk.folders, " and "),
                               human_size(disk.space.free_bytes));
    problem.means = "uploads will be rejected when the disk is full";
    if (!disk.slow && !config_.slow_dirs.empty())
      problem.means =
          "large objects are stored on the slow disks, but metadata and small objects are stored "
          "on this disk";
    if (is_tight_for_rows(disk))
      problem.means += "; there is not enough space for the metadata to grow by 50%";
    problems.push_back(std::move(problem));
  }
  return problems;
}

Problem DiskWatch::full(const One& disk, bool refuses_rows) const {
  Problem problem;
  problem.kind = "disk-full", problem.severity = Severity::kBroken;
  problem.node = config_.name, problem.disk = disk.folders.front();
  problem.what = fmt::format("node {}: the disk containing {} is full ({} total, {} free)",
                             config_.name, joined(disk.folders, " and "),
                             human_size(disk.space.total_bytes), human_size(disk.space.free_bytes));
  problem.over = fmt::format("node {}: the disk containing {} has free space again", config_.name,
                             joined(disk.folders, " and "));
  problem.means = refuses_rows ? "the node rejects uploads; reads and deletes still work"
                               : "the disk accepts no new data; reads and deletes still work";
  problem.next = {
      "delete objects (their space is reclaimed after reclaim_delay, 10 minutes by default), free "
      "up or add space on the disk, or add a node: covey invite"};
  problem.refuses_writes = refuses_rows;
  return problem;
}

Problem DiskWatch::full_arbiter(const One& disk) const {
  Problem problem = full(disk, false);
  problem.what = fmt::format("node {}: the arbiter has no space for more blocks", config_.name);
  problem.means =
      "the arbiter reserves its remaining space for metadata and continues to vote; uploads "
      "require the data nodes";
  problem.next = {
      "start or replace the offline data node; the arbiter then frees its space automatically"};
  return problem;
}

int64_t written_ms(const std::string& path) {
  struct stat info;
  return ::stat(path.c_str(), &info) == 0 ? int64_t{info.st_mtime} * 1000 : 0;
}

std::set<size_t> on_hard_disks(const std::vector<std::string>& folders) {
  std::set<size_t> found;
  for (size_t i = 0; i < folders.size(); ++i) {
    const uint64_t device = device_of(folders[i]);
    const std::string path = fmt::format("/sys/dev/block/{}:{}", major(device), minor(device));
    // A partition has no queue of its own.
    const std::string rotates = text_of_file((path + "/queue/rotational").c_str()) +
                                text_of_file((path + "/../queue/rotational").c_str());
    if (!rotates.starts_with('0')) found.insert(i);
  }
  return found;
}

Task<std::string> folder_stamp(Pool& pool, std::string folder) {
  auto look = [&folder] { return stamp_blocking(folder); };
  co_return co_await pool.run(std::move(look));
}

uint64_t offered_bytes(const Config& config, const DiskSpace& disks) {
  return config.capacity_bytes == 0 ? disks.total_bytes
                                    : std::min(config.capacity_bytes, disks.total_bytes);
}

}  // namespace covey
