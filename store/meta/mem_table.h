// MemTable: what the journal holds and LMDB does not yet, ordered by key. An erased key stays as a
// row without value, since LMDB may still have it. One active table takes writes; the one being
// folded is immutable and may be read by the writer thread at the same time.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "store/meta/kv.h"

namespace covey {

struct MemRow {
  std::optional<std::string> value;  // nullopt: erased
  KvVersion version = 0;
};

class MemTable {
 public:
  using Rows = std::map<std::string, MemRow, std::less<>>;
  // Roughly what a row costs beside its bytes (two nodes, two strings, the allocator's headers).
  static constexpr size_t kRowOverheadBytes = 200;

  MemTable() = default;
  MemTable(MemTable&&) = default;  // a copy's index would point into the original

  void set(std::string key, std::optional<std::string> value, KvVersion version) {
    size_t value_bytes = value ? value->size() : 0;
    MemRow* row = index_at(key);
    if (row) {
      bytes_ -= row->value ? row->value->size() : 0;
    } else {
      bytes_ += key.size() + kRowOverheadBytes;
      auto& [kept, made] = *rows_.emplace(std::move(key), MemRow{}).first;
      index_.emplace(kept, row = &made);
    }
    bytes_ += value_bytes;
    *row = {std::move(value), version};
  }
  const MemRow* find(std::string_view key) const { return index_at(key); }
  const Rows& rows() const { return rows_; }
  bool empty() const { return rows_.empty(); }
  size_t bytes() const { return bytes_; }

 private:
  MemRow* index_at(std::string_view key) const {
    const auto found = index_.find(key);
    return found == index_.end() ? nullptr : found->second;
  }

  Rows rows_;
  // A write looks up a dozen rows, and the tree would miss the processor's cache at each level.
  std::unordered_map<std::string_view, MemRow*> index_;
  size_t bytes_ = 0;
};

}  // namespace covey
