// PlaceOrder: takes blocks in any order, and returns them in the order of their places on the disk.
// Version ids are random, so the order of the index would cost a hard disk one seek for each block.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/async/runtime.h"
#include "store/block/neighbours.h"
#include "store/meta/row_sorter.h"

namespace covey {

class PlaceOrder {
 public:
  struct Limits {
    uint64_t memory_bytes = 0;  // a block takes about 50 bytes
    uint64_t blocks = 0;        // those beyond the memory go to a temporary file
  };
  // The file is created in this data directory. No two PlaceOrders may have the same `name`.
  PlaceOrder(Runtime runtime, const std::string& data_dir, const std::string& name, Limits limits);

  void add(const PlacedBlock& block);
  // To be called after every few thousand blocks. False: it is full, or the disk is low on space.
  // Errors of this and the following: kCorrupt, kIo, kNoSpace; the blocks are lost then.
  Task<Result<bool>> make_room();

  // The next few hundred blocks, until they are dropped; empty: the end. No add() may follow.
  Task<Result<std::span<const PlacedBlock>>> next();
  void drop(size_t count) { dropped_ += count; }

 private:
  Task<void> sort();

  Runtime runtime_;
  std::string folder_;
  RowSorter sorter_;
  uint64_t blocks_max_, blocks_ = 0;
  bool sorted_ = false;
  std::vector<PlacedBlock> next_;
  size_t dropped_ = 0;  // of next_
};

}  // namespace covey
