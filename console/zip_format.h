// ZipFormat: the bytes around the files of a zip archive that is written in one pass, without
// compression. Pure. Source: PKWARE, APPNOTE.TXT, sections 4.3 and 4.5.3 (ZIP64).
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "base/async/clock.h"

namespace covey {

// The archive is what the methods return, in order, with each file's content between begin_file()
// and end_file().
class ZipFormat {
 public:
  // The name in the archive stays inside the folder that it is unpacked to, and differs from all
  // names before it.
  std::string begin_file(std::string_view name, uint64_t size_bytes, WallTime modified);
  // REQUIRES: the pieces of one file add up to its `size_bytes`.
  void add(std::string_view piece);
  std::string end_file();
  std::string end_archive();

 private:
  struct File {
    std::string name;
    uint64_t size_bytes = 0, offset = 0;
    WallTime modified;
    uint32_t crc = 0;
  };
  void append_header(std::string& out, bool central) const;

  File file_;
  uint64_t offset_ = 0;
  std::set<std::string> names_;
  std::string directory_;
};

}  // namespace covey
