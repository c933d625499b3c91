// JournalArchive: copies of closed journal files, for rebuilds. A file is copied before it is used
// again; renaming it instead would make every generation write to freshly allocated space, and each
// of its syncs two flushes (docs/internals/adr/0006-rebuild.md).
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/async/disk.h"
#include "store/meta/journal_format.h"

namespace covey {

// The name of the copy of a closed journal, and the generation such a name says.
std::string archive_name(uint64_t generation);
std::optional<uint64_t> archived_generation(std::string_view name);

class JournalArchive {
 public:
  // An empty `dir`: no copies are made or missed.
  JournalArchive(Disk& disk, std::string dir) : disk_(disk), dir_(std::move(dir)) {}

  // Makes the folder, finds the copies in it. Errors: kIo, kNoSpace.
  Task<Status> open();
  // Whether the generation has a copy, or needs none.
  bool has(uint64_t generation) const { return generation <= through_; }
  // Copies a closed file, verified. `used`: bytes of its header and records; 0: not known. Errors:
  // kNoSpace, kCorrupt (then skip it), kIo.
  Task<Status> add(File& file, std::string name, JournalHeader header, uint64_t used);
  // The generation gets no copy: a rebuild cannot go beyond it.
  void skip(uint64_t generation);
  // The generation after the last one that was skipped; 0: none was.
  uint64_t after_skipped() const { return after_skipped_; }

 private:
  Disk& disk_;
  std::string dir_;
  uint64_t through_ = UINT64_MAX;
  uint64_t after_skipped_ = 0;
};

}  // namespace covey
