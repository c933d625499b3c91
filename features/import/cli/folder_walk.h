// FolderWalk: the files below a folder, one after the other. By default it follows no symbolic
// link, even one that appears during the walk: root may run it over the folders of other users.
// Blocking.
#pragma once

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"

namespace covey {

inline constexpr const char* kSkippedLink = "symbolic link";

struct FolderEntry {
  std::string path;  // below the folder
  // Why it is skipped; empty: it is a file. `lost`: something that was meant to come is missing.
  std::string skipped;
  bool lost = false;
  uint64_t size = 0;
  // Where to open it.
  std::shared_ptr<DIR> parent;
  std::string name;
  int open_flags = O_NOFOLLOW;
};

class FolderWalk {
 public:
  // `key_bytes_max`: of a path. `avoided`: folders that are skipped. Errors: kInvalid.
  static Result<FolderWalk> open(const std::string& folder, size_t key_bytes_max,
                                 const std::vector<std::string>& avoided, bool follows_links);
  // In the order in which the disk lists them, so that memory does not grow with a folder.
  std::optional<FolderEntry> next();

 private:
  struct Level {
    std::shared_ptr<DIR> folder;
    std::string path;  // empty, or it ends with '/'
    std::pair<dev_t, ino_t> id;
  };
  // False: it is a folder, and was entered.
  bool examine(FolderEntry& entry);
  bool avoids(const struct stat& folder) const;

  std::vector<Level> levels_;  // at most key_bytes_max_ / 2
  size_t key_bytes_max_ = 0;
  bool follows_links_ = false;
  std::vector<std::pair<dev_t, ino_t>> avoided_;
};

}  // namespace covey
