// MemTable: what the journal holds and LMDB does not yet, ordered by key. An erased key stays as a
// row without value, since LMDB may still have it. One active table takes writes; the one being
// folded is packed first, and is immutable from then on, because the writer thread reads it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/meta/kv.h"

namespace covey {

struct MemRow {
  std::optional<std::string> value;  // nullopt: erased
  KvVersion version = 0;
};

class MemTable {
 public:
  using Rows = std::map<std::string, MemRow, std::less<>>;
  // Roughly what a row costs beside its bytes (a node, its slots, the allocator's rounding).
  static constexpr size_t kRowOverheadBytes = 200;

  MemTable() = default;
  MemTable(MemTable&&) = default;  // a copy's index would point into the original

  void set(std::string key, std::optional<std::string> value, KvVersion version) {
    size_t value_bytes = value ? value->size() : 0;
    if (2 * rows_.size() >= index_.size()) grow_index();
    const size_t hash = Hash()(key);
    Slot& slot = index_[slot_of(key, hash)];
    if (!slot.row) {
      bytes_ += key.size() + kRowOverheadBytes;
      slot = {hash, &*rows_.emplace(std::move(key), MemRow{}).first};
    }
    MemRow& row = slot.row->second;
    bytes_ -= row.value ? row.value->size() : 0;
    bytes_ += value_bytes;
    row = {std::move(value), version};
  }
  const MemRow* find(std::string_view key) const {
    const auto* row = empty() ? nullptr : index_[slot_of(key, Hash()(key))].row;
    return row ? &row->second : nullptr;
  }
  const Rows& rows() const { return rows_; }
  bool empty() const { return rows_.empty(); }
  size_t bytes() const { return bytes_; }

 private:
  using Hash = std::hash<std::string_view>;
  struct Slot {
    size_t hash = 0;
    Rows::value_type* row = nullptr;
  };

  // The key's slot, or the free one where it belongs.
  size_t slot_of(const auto& key, size_t hash) const {
    const size_t mask = index_.size() - 1;
    size_t at = hash & mask;
    while (index_[at].row && (index_[at].hash != hash || index_[at].row->first != key))
      at = (at + 1) & mask;
    return at;
  }
  void grow_index() {
    std::vector<Slot> old(std::max<size_t>(16, 2 * index_.size()));
    old.swap(index_);
    for (const Slot& slot : old)
      if (slot.row) index_[slot_of(slot.row->first, slot.hash)] = slot;
  }

  Rows rows_;
  // A write looks up a dozen rows, and the tree would miss the processor's cache at each level.
  // Open addressing; the size is a power of two, and at most half of the slots are used.
  std::vector<Slot> index_;
  size_t bytes_ = 0;
};

}  // namespace covey
