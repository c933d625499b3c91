// LmdbCheck: reads every page of an LMDB file that is in use, without LMDB. LMDB trusts its pages:
// a damaged one may hide rows from it, or end the process.
//
// A file that passes is read by LMDB as it was written. Checked are each row's checksum, the order
// of the keys, that each page is used once, and the number of rows
// (docs/internals/formats/metadata.md, Checking).
//
// It reads a tree level by level, and each level in the order of the file. A level whose page list
// exceeds the memory takes several sweeps over the file: about one for every 60 times that memory.
//
// Blocks.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "store/meta/lmdb_file.h"
#include "store/meta/lmdb_row.h"
#include "store/meta/lmdb_sweep.h"

namespace covey {

class LmdbCheck {
 public:
  // As LmdbFile::open.
  static Result<std::unique_ptr<LmdbCheck>> open(std::string file,
                                                 std::optional<uint64_t> transaction);
  // `sweep_bytes`: memory for the page list of one level; 0: a 32nd of this machine's.
  explicit LmdbCheck(std::shared_ptr<const LmdbFile> file, uint64_t sweep_bytes = 0);

  // If set, it gets each intact entry of the database "rows", in no particular order.
  std::function<void(std::string_view lmdb_key, std::string_view value)> on_row;

  // Goes on for about so many bytes. True: everything was read, and nothing is wrong. Errors:
  // kCorrupt (says where; then nothing of the file is to be relied on).
  Result<bool> step(uint64_t bytes);

  struct Outline {
    std::map<RowKind, LmdbTree> trees;
    std::vector<bool> other_pages;  // of the file: those that none of these trees may have
  };
  // Instead of step(): reads only the list of free pages and the list of databases.
  Result<Outline> outline();

  struct Found {
    uint64_t rows = 0, pages = 0, bytes = 0;
  };
  const Found& found() const { return found_; }

 private:
  enum class Kind : char { kFree, kMain, kRows };
  struct Tree {
    Kind kind;
    LmdbTree said;  // what LMDB counts
    RowKind rows = RowKind::kRoot;
    LmdbTree found{};  // what is there
  };

  Status take(uint64_t page, uint64_t count, const char* as);
  Status advance();
  Status begin_tree();
  Status end_tree();
  Status check_page(const LmdbSweep::Stop& stop);
  Status check_keys(const LmdbPage& page, const LmdbSweep::Stop& stop) const;
  Status check_entry(const LmdbPage& page, const LmdbNode& node);
  Status check_long_value(const LmdbSweep::Stop& stop);
  Status check_value(uint64_t page, std::string_view key, std::string_view value);
  Status check_free(uint64_t page, std::string_view list);
  Status add_database(uint64_t page, const LmdbNode& node);
  bool before(std::string_view a, std::string_view b) const;
  std::unexpected<Error> damaged(uint64_t page, std::string_view how) const {
    return file_->damaged(page, how);
  }

  std::shared_ptr<const LmdbFile> file_;
  std::vector<bool> used_;   // pages of the file
  std::vector<Tree> trees_;  // the first one is under way, the others follow
  uint64_t sweep_bytes_;
  // What is left of each level of the first tree, then of its long values. Empty: not begun.
  std::vector<LmdbSweep> levels_;
  size_t level_ = 0;  // being read; the deeper ones are being collected
  std::string overflow_;
  Found found_;
};

// All of a file that nobody writes. Errors: as step(); kNotFound.
Result<LmdbCheck::Found> check_lmdb_file(const std::string& file);

}  // namespace covey
