// LmdbSweep: collects the pages that have to be read, and hands them out in the order of the file.
// The order of the keys would cost a hard disk one seek for each page.
//
// Blocks.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "store/meta/lmdb_file.h"

namespace covey {

class LmdbSweep {
 public:
  // A tree page, or a long value.
  struct Stop {
    uint64_t page = 0;
    uint32_t value_bytes = 0;
    // The page's keys must be in [low, high); an empty one is no limit. A value's key is `low`.
    std::string_view low, high;
  };

  // Copies the keys. REQUIRES: next() was not called since the sweep was last empty.
  void add(const Stop& stop);
  bool empty() const { return entries_.empty(); }
  uint64_t memory_bytes() const { return entries_.size() * sizeof(Entry) + keys_.size(); }

  // The stop with the lowest page, whose keys stay valid until pop(). It also asks the disk for the
  // following pages. REQUIRES: !empty().
  Stop next(const LmdbFile& file);
  void pop();

 private:
  struct Entry {
    uint64_t page;
    uint32_t value_bytes;
    uint32_t keys_at;  // the low key, then the high key, each after its length
  };

  void add_key(std::string_view key);
  std::string_view key_at(size_t at) const;
  void read_ahead(const LmdbFile& file);

  std::vector<Entry> entries_;
  std::vector<char> keys_;
  size_t last_key_at_ = 0;
  size_t next_ = 0;
  size_t asked_ = 0;  // the disk was asked for the entries before this one
};

}  // namespace covey
