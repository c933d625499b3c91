#include "store/meta/range_scan.h"

#include "base/core/limits.h"
#include "store/meta/keyspace.h"

namespace covey {

RangeScan::RangeScan(Kv& kv, std::string prefix)
    : kv_(kv), begin_(std::move(prefix)), end_(prefix_end(begin_)), position_(begin_) {}

Task<Result<RangeScan::Page>> RangeScan::next(size_t rows) {
  co_await kv_.load_rows(position_, end_, rows + 1);
  Page page;
  const auto row = kv_.scan(position_, end_);
  for (size_t bytes = 0; row->valid() && page.size() < rows && bytes < kMiB; row->next()) {
    page.push_back({std::string(row->key()), std::string(row->value())});
    bytes += row->key().size() + row->value().size();
  }
  CO_TRY_STATUS(row->status());
  done_ = !row->valid();
  position_ = done_ ? begin_ : page.back().key + '\0';
  co_return page;
}

}  // namespace covey
