// GroupQueue: batches that wait for the journal, in groups that go there as one record each.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>

#include "base/core/limits.h"
#include "store/meta/journal_format.h"
#include "store/meta/kv.h"

namespace covey {

class GroupQueue {
 public:
  static constexpr size_t kGroupBytesMax = 1 * kMiB;  // a record takes no more batches beyond this

  struct Group {
    std::string record;  // kRecordHeaderBytes free bytes, then the encoded batches
    uint64_t first_sequence = 0;
    uint32_t batches = 0;
    size_t bytes() const { return record.size() - kRecordHeaderBytes; }
    KvVersion last() const { return first_sequence + batches - 1; }
  };

  // REQUIRES: `sequence` follows that of the batch before.
  void add(const WriteBatch& batch, uint64_t sequence) {
    if (groups_.empty() || groups_.back().record.size() >= kGroupBytesMax) {
      Group group;
      group.record.reserve(last_record_bytes_ * 5 / 4);  // growing would copy it several times
      group.record.assign(kRecordHeaderBytes, '\0');
      group.first_sequence = sequence;
      groups_.push_back(std::move(group));
      padded_ += journal_padded(kRecordHeaderBytes);
    }
    Group& group = groups_.back();
    size_t before = group.record.size();
    encode_batch(group.record, batch);
    ++group.batches;
    bytes_ += group.record.size() - before;
    padded_ += journal_padded(group.record.size()) - journal_padded(before);
  }
  bool empty() const { return groups_.empty(); }
  // Its bytes count until written(). REQUIRES: !empty().
  Group take() {
    Group group = std::move(groups_.front());
    groups_.pop_front();
    last_record_bytes_ = std::min(group.record.size(), kGroupBytesMax);
    padded_ -= journal_padded(group.record.size());
    return group;
  }
  void written(size_t bytes) { bytes_ -= bytes; }

  size_t bytes() const { return bytes_; }      // of batches, with the record being written
  uint64_t padded() const { return padded_; }  // not yet taken, as they will stand in the journal

 private:
  std::deque<Group> groups_;
  size_t bytes_ = 0, last_record_bytes_ = 0;
  uint64_t padded_ = 0;
};

}  // namespace covey
