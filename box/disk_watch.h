// DiskWatch: how full this node's disks are, and what is refused because of it.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/async/disk.h"
#include "config/config.h"
#include "report/box_space.h"
#include "report/problems.h"
#include "store/block/blocks.h"
#include "store/meta/open_kv.h"

namespace covey {

class DiskWatch {
 public:
  struct One {  // file system
    std::vector<std::string> folders;
    bool data = false, tables = false, journal = false;  // what stands there
    bool slow = false;  // a slow data folder, and nothing that needs a fast disk
    DiskSpace space;
  };

  // Everything handed in outlives it. REQUIRES: the folders exist.
  DiskWatch(const Config& config, Disk& disk);
  // What refuses, once there is something: the metadata, and whether a block finds its place.
  void use(Kv& kv, std::function<Task<Status>()> room_for_block,
           std::function<bool(const std::string& folder)> is_usable);

  // Looks at every disk. Cheap; every few seconds. Errors: kIo.
  Task<Status> measure();
  // Of the disks of data_dirs together, each counted once.
  DiskSpace data_space() const;
  // What stands there and how much more can, as last measured. REQUIRES: use().
  BoxSpace space(const Blocks::Usage& blocks) const;
  // No data disk takes another block.
  bool no_room() const { return no_room_; }
  // `capacity` is more than there is.
  std::optional<Problem> smaller_than_set() const;
  std::vector<Problem> problems() const;
  const std::vector<One>& disks() const { return disks_; }  // as last measured

 private:
  void add(const std::string& folder, bool One::* what);
  bool is_tight_for_rows(const One& disk) const;
  Problem full(const One& disk, bool refuses_rows) const;
  Problem full_arbiter(const One& disk) const;

  const Config& config_;
  Disk& disk_;
  std::vector<One> disks_;
  std::vector<uint64_t> devices_;  // of disks_
  Kv* kv_ = nullptr;
  std::function<Task<Status>()> room_for_block_;
  std::function<bool(const std::string&)> is_usable_;
  bool no_room_ = false;
  KvFull rows_ = KvFull::kNo;
};

// When the file was last written, since 1970; 0: not known.
int64_t written_ms(const std::string& path);

// The numbers of the folders that are on a rotating disk, or on a device that Linux does not name.
std::set<size_t> on_hard_disks(const std::vector<std::string>& folders);

// Changes when an entry of the folder comes or goes, and when the folder or its device is replaced
// or leaves. The kernel answers from memory, so a disk that sleeps is not woken. Empty: not known.
Task<std::string> folder_stamp(Pool& pool, std::string folder);

// What this node offers: `capacity`, or what the disks of data_dirs have where that is less.
uint64_t offered_bytes(const Config& config, const DiskSpace& disks);

}  // namespace covey
