// LmdbPaths: checks the pages that lead to a key, before LMDB reads them. So a large file is used
// at once, while LmdbCheck goes through all of it (docs/internals/adr/0001-absence.md).
//
// It reads the state in which the file was opened, which a reader has to keep. Every page of a
// later state is one of that state, or was written by this process.
//
// Blocks. Any thread.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <vector>

#include "store/meta/lmdb_check.h"

namespace covey {

class LmdbPaths {
 public:
  // Checks what LMDB reads when it opens the file. Nobody writes yet. Errors: as LmdbFile::open.
  static Result<std::unique_ptr<LmdbPaths>> open(std::string file);

  bool needed() const { return needed_; }
  // A whole check has passed. The state need not be kept once this returns.
  void end();

  // LMDB may then look the key up, write it, and step to the rows on both sides of it. Returns the
  // last key of its leaf: a cursor asks again before it steps on from that key or a later one.
  // Errors: kCorrupt, also for every key after the first damage.
  // kWalk: a cursor has come to the end of a leaf, so the next leaves are prefetched.
  // `is_in_memory`: if given, it is asked before each read, and a no ends the check (kOverloaded).
  enum class Reason { kKey, kWalk };
  using IsInMemory = std::function<bool(uint64_t offset, uint64_t bytes)>;
  Result<std::string> check(RowKind kind, std::string_view lmdb_key, Reason reason = Reason::kKey,
                            const IsInMemory& is_in_memory = {});
  // What check() has found.
  Status damage();

 private:
  struct Turn {
    std::shared_ptr<const LmdbPage> page;
    size_t at = 0;  // the node that the path takes
  };
  struct Path {
    RowKind kind;
    const LmdbTree& tree;
    const IsInMemory& is_in_memory;
    std::vector<Turn> turns;  // from the root
  };

  LmdbPaths(std::shared_ptr<const LmdbFile> file, LmdbCheck::Outline outline);
  Result<std::string> check_around(Path path, std::string_view key, Reason reason);
  Status check_beside(Path path, bool right);
  Status descend(Path& path);
  Result<std::shared_ptr<const LmdbPage>> sound_page(const Path& path, uint64_t number, bool leaf);
  Status check_rows(RowKind kind, const LmdbPage& page) const;
  Status check_bounds(const Path& path, const LmdbPage& page) const;
  Status check_long_value(const Path& path, size_t i) const;
  Status may_read(const Path& path, uint64_t first_page, uint64_t bytes) const;

  const std::shared_ptr<const LmdbFile> file_;
  std::atomic<bool> needed_ = true;
  std::shared_mutex in_use_;  // every check shares it, and end() takes it
  LmdbCheck::Outline outline_;
  // For all below. Nobody reads the disk under it: a fold would keep the loop waiting.
  std::mutex mutex_;
  std::map<uint64_t, std::shared_ptr<const LmdbPage>> kept_;  // pages that have passed
  Status damage_;
};

}  // namespace covey
