// LmdbCheck: reads every page of an LMDB file that is in use, without LMDB. LMDB trusts its pages:
// a damaged one may hide rows from it, or end the process.
//
// A file that passes is read by LMDB as it was written. Checked are each row's checksum, the order
// of the keys, that each page is used once, and the number of rows
// (docs/internals/formats/metadata.md, Checking).
//
// Blocks.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "store/meta/lmdb_file.h"
#include "store/meta/lmdb_row.h"

namespace covey {

class LmdbCheck {
 public:
  // As LmdbFile::open.
  static Result<std::unique_ptr<LmdbCheck>> open(std::string file,
                                                 std::optional<uint64_t> transaction);
  explicit LmdbCheck(std::shared_ptr<const LmdbFile> file);

  void read_ahead() const { file_->read_ahead(); }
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
  struct Frame : LmdbPage {
    size_t at = 0;
  };

  Status take(uint64_t page, uint64_t count, const char* as);
  Status advance();
  Status begin_tree();
  Status end_tree();
  Status enter(uint64_t page);
  Status descend(Frame& frame);
  Status check_leaf(const Frame& frame);
  Status check_entry(const Frame& frame, const LmdbNode& node);
  Result<std::string_view> value_of(const Frame& frame, const LmdbNode& node);
  Status check_free(const Frame& frame, std::string_view list);
  Status add_database(const Frame& frame, const LmdbNode& node);
  bool before(std::string_view a, std::string_view b) const;
  tl::unexpected<Error> damaged(uint64_t page, std::string_view how) const {
    return file_->damaged(page, how);
  }

  std::shared_ptr<const LmdbFile> file_;
  std::vector<bool> used_;   // pages of the file
  std::vector<Tree> trees_;  // the first one is under way, the others follow
  std::vector<Frame> stack_;
  bool begun_ = false;  // the first tree
  std::string last_;    // key of the tree under way
  std::string floor_;   // no later key is below it
  std::string overflow_;
  Found found_;
};

// All of a file that nobody writes. Errors: as step(); kNotFound.
Result<LmdbCheck::Found> check_lmdb_file(const std::string& file);

}  // namespace covey
