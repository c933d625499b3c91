// JournalFiles: the preallocated files of the journal, which are used in turn. Each use of a file
// is a generation with a header that is synced before its first record. Files whose batches are all
// folded become spares and are overwritten by later generations, once they are archived.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/disk.h"
#include "store/meta/journal_archive.h"
#include "store/meta/journal_format.h"

namespace covey {

struct JournalOptions {
  std::string dir;
  // Where journals may stand from before (settings or releases); they are read, and removed once
  // nothing needs them.
  std::vector<std::string> other_dirs;
  // A file is copied here, as `archive_name` of its generation, before it is used again; empty:
  // never. The folder is made.
  std::string archive_dir;
  // Rebuilding: no file that was found is ever overwritten, copied or removed.
  bool keep_all = false;
  // Rebuilding what is damaged: what follows a gap or damage counts as never written.
  bool until_damage = false;
  uint64_t first_sequence = 1;  // of a journal in which nothing is
  uint64_t file_bytes = 16 << 20;
  size_t files_max = 6;
  size_t spares_wanted = 2;  // one for any write, one more for batches that may use the reserve
};

// Of a damaged journal.
inline constexpr std::string_view kRebuildAdvice =
    "this node may have lost metadata and cannot take part in a quorum; run `covey meta rebuild "
    "--node --replace` to rejoin the cluster under a new ID";

struct JournalFile {
  std::string path;
  std::unique_ptr<File> file;
  JournalHeader header;
  uint64_t used = 0;     // bytes of its header and records, as recovery found them
  uint64_t written = 0;  // bytes from its start that are known to have been written once
  bool foreign = false;  // stands in another folder: never written
};

class JournalFiles {
 public:
  JournalFiles(Disk& disk, JournalOptions options);
  const JournalOptions& options() const { return options_; }

  // Finds the files that an earlier process left. Those of this generation or a later one are
  // closed(). Errors: kCorrupt, kIo.
  Task<Status> load(uint64_t first_needed);
  // By generation; they may hold batches that are not folded.
  std::vector<JournalFile>& closed() { return closed_; }
  // Creates a spare if there is none, and syncs the directory. Errors: kNoSpace, kIo.
  Task<Status> settle_found();

  // The one that is written. REQUIRES: begin_next() has succeeded.
  JournalFile& current() { return *current_; }
  // Opens the next generation in a spare file; `used` bytes of the current one are. REQUIRES: there
  // is a spare. Errors: kIo.
  Task<Status> begin_next(uint64_t used, uint64_t first_sequence, uint32_t salt);

  size_t spares() const { return spares_.size(); }
  bool wants_spare() const;
  void want_spares(size_t count) { options_.spares_wanted = count; }
  // Makes one more spare. Errors: kNoSpace (try later), kIo.
  Task<Status> make_spare();

  // Files of generations before this one are no longer needed, once they are archived.
  void release_before(uint64_t generation);
  size_t held() const;  // closed files that are needed

  // There is a closed file that has no copy yet.
  bool wants_archiving() const { return next_to_archive() != nullptr; }
  // Copies the oldest of these, verified. Errors: kNoSpace, kCorrupt (then skip it), kIo.
  Task<Status> archive_next();
  // The oldest of these gets no copy: a rebuild cannot go beyond it.
  void skip_archiving();
  // The first generation that has no copy in the archive yet, and was not skipped.
  uint64_t first_unarchived() const;
  const JournalArchive& archive() const { return archive_; }

  // Removes files of other folders that are not needed any more.
  Task<void> remove_foreign();

 private:
  std::string path(const std::string& name) const { return options_.dir + "/" + name; }
  Task<Status> open_folder(std::string dir, bool foreign, std::vector<JournalFile>& used);
  // The oldest closed file without a copy.
  const JournalFile* next_to_archive() const;
  void recycle();

  Disk& disk_;
  JournalOptions options_;
  JournalArchive archive_;
  uint64_t last_generation_ = 0;
  uint64_t next_name_ = 1;
  std::vector<JournalFile> closed_;
  std::vector<JournalFile> retired_;  // by generation: released when they were found, no copy yet
  std::unique_ptr<JournalFile> current_;
  std::vector<JournalFile> spares_;
  std::vector<std::string> to_remove_;  // of other folders
  uint64_t released_before_ = 0;
};

}  // namespace covey
