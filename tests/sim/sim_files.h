// SimFiles: what lies on a simulated disk, as it is read now and as far as it is durable.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/sim_inode.h"

namespace covey {

class SimFiles {
 public:
  bool exists(const std::string& path) const { return entries_.contains(path); }
  // Of one that does not exist: 0 and "".
  uint64_t file_size(const std::string& path) const;
  uint64_t written_bytes(const std::string& path) const;  // SimInode
  std::string content(const std::string& path, uint64_t offset = 0,
                      size_t size_bytes = SIZE_MAX) const;
  std::vector<std::string> paths() const;
  uint64_t used_bytes() const;
  // Everything that can be read now, kept apart: a backup of the whole disk.
  struct Image;
  std::shared_ptr<const Image> image() const;
  // The files of one folder, by their names in it.
  using Folder = std::map<std::string, std::shared_ptr<SimInode>>;
  Folder copy_folder(const std::string& path) const;
  // The folder is gone, as when its disk is unmounted. Files that are open stay so.
  Folder take_folder(const std::string& path);
  // The folder is there and has these files, too. All of it is durable.
  void put_folder(const std::string& path, const Folder& files);

  // Bit rot at rest. REQUIRES: the file exists and is longer.
  void flip_bit(const std::string& path, uint64_t offset, uint8_t bit);
  // The end of a file is gone, for good. REQUIRES: the file exists.
  void cut_file(const std::string& path, uint64_t size);

 protected:
  using InodeRef = std::shared_ptr<SimInode>;
  // A change of folders, durable once they are synced.
  struct Change {
    std::string gone;  // empty: none
    std::string made;  // empty: none
    InodeRef inode;
  };
  InodeRef find(const std::string& path) const;  // nullptr: does not exist
  void change(Change change);
  size_t unsynced_changes() const { return unsynced_.size(); }
  // Makes the first `covered` changes durable, as far as they are in this folder.
  void sync_folder(const std::string& path, size_t covered);
  void make_folder(const std::string& path);
  bool has_folder(const std::string& path) const { return folders_.contains(path); }
  static std::string folder_of(const std::string& path);
  std::vector<std::string> names_in(const std::string& folder) const;
  // Without `rng` everything that is not synced is lost.
  void lose_power(Rng* rng);
  void put_back(const Image& image);
  void clear();

 private:
  using Entries = std::map<std::string, InodeRef>;
  static Entries copy(const Entries& entries);
  static void apply(Entries& entries, const Change& change);

  Entries entries_, durable_entries_;
  std::vector<Change> unsynced_;
  std::set<std::string> folders_{"", "/", "."};
};

struct SimFiles::Image {
  std::map<std::string, std::shared_ptr<SimInode>> entries;
};

}  // namespace covey
