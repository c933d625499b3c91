// FolderWalk: the files below a folder, one after the other. It follows no symbolic link, also if
// one appears while it walks: root may run it over the folders of other users. Blocking.
#pragma once

#include <dirent.h>
#include <sys/stat.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"

namespace covey {

struct FolderEntry {
  std::string path;  // below the folder
  // Why it is skipped; empty: it is a file. `lost`: something that was meant to come is missing.
  std::string skipped;
  bool lost = false;
  uint64_t size = 0;
  // Where to open it.
  std::shared_ptr<DIR> parent;
  std::string name;
};

class FolderWalk {
 public:
  // `key_bytes_max`: of a path. `avoided`: folders that are skipped. Errors: kInvalid.
  static Result<FolderWalk> open(const std::string& folder, size_t key_bytes_max,
                                 const std::vector<std::string>& avoided);
  // In the order in which the disk lists them, so that memory does not grow with a folder.
  std::optional<FolderEntry> next();

 private:
  struct Level {
    std::shared_ptr<DIR> folder;
    std::string path;  // empty, or it ends with '/'
  };
  // False: it is a folder, and was entered.
  bool examine(FolderEntry& entry);
  bool avoids(const struct stat& folder) const;

  std::vector<Level> levels_;  // at most key_bytes_max_ / 2
  size_t key_bytes_max_ = 0;
  std::vector<std::pair<dev_t, ino_t>> avoided_;
};

}  // namespace covey
