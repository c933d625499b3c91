// RowSorter: sorts rows by key in bounded memory. Rows that exceed the memory go to a temporary
// file as sorted runs, which are then merged.
//
// With R bytes of rows and M bytes of memory, the merge takes about (R / M)^2 seeks.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/disk.h"
#include "store/meta/snapshot_format.h"

namespace covey {

class RowSorter {
 public:
  // The file has its name only for a moment, so a crash leaves no data behind. `disk` outlives it.
  RowSorter(Disk& disk, std::string path, uint64_t memory_bytes)
      : disk_(disk), path_(std::move(path)), memory_bytes_(memory_bytes) {}

  // These three may run on any thread. Keys must be unique.
  void add(std::string_view key, std::string_view value);
  bool is_full() const { return rows_.size() + order_.size() * sizeof(uint32_t) >= memory_bytes_; }
  void sort();

  // Moves the sorted rows from memory to the file. Errors: kIo, kNoSpace.
  Task<Status> spill();
  // After the last add() and sort(). Errors: as spill().
  Task<Status> begin_merge();

  struct Rows {
    std::string payload;  // as append_row() encodes them
    uint32_t count = 0;   // 0: the end
  };
  // About so many bytes of the next rows. They may be relied on only once the end has been reached.
  // Errors: kCorrupt, kIo.
  Task<Result<Rows>> next(size_t bytes);

 private:
  struct Run {
    uint64_t at = 0, end = 0;  // the unread part
    uint32_t written_crc = 0, read_crc = 0;
    std::string buffer;
    std::string_view rest;  // of the buffer, after `row`
    SnapshotRow row;        // its lowest one that was not returned yet
  };

  SnapshotRow row_at(uint32_t offset) const;
  Rows take_from_memory(size_t bytes);
  Task<Status> advance(Run& run);
  static bool comes_later(const Run* a, const Run* b) { return a->row.key > b->row.key; }

  Disk& disk_;
  std::string path_;
  uint64_t memory_bytes_;
  std::string rows_;             // in the order of add()
  std::vector<uint32_t> order_;  // offsets in rows_
  size_t taken_ = 0;             // of order_
  std::unique_ptr<File> file_;
  std::vector<Run> runs_;
  std::vector<Run*> heap_;  // the runs that have a row
};

}  // namespace covey
