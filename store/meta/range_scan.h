// RangeScan: reads a range of rows page by page, without blocking the loop. Between two pages it
// holds only its position, so a job can pause for any time, and may change the rows meanwhile.
#pragma once

#include <string>
#include <vector>

#include "store/meta/kv.h"

namespace covey {

class RangeScan {
 public:
  struct Row {
    std::string key, value;
  };
  using Page = std::vector<Row>;

  // All rows whose key begins with `prefix`. `kv` outlives the scan.
  RangeScan(Kv& kv, std::string prefix);

  // Up to `rows` rows, or about 1 MiB, as they are when the task completes. After the last page it
  // starts again. Errors: kCorrupt, kIo (the position stays).
  Task<Result<Page>> next(size_t rows);
  // The last page has just been read.
  bool done() const { return done_; }

 private:
  Kv& kv_;
  std::string begin_, end_, position_;
  bool done_ = false;
};

}  // namespace covey
