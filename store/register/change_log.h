// ChangeLog: the keys of the rows that this replica has changed, in order, for each partition that
// has readers (docs/internals/adr/0034-change-log.md).
//
// The log bypasses the journal and survives only a clean stop. Any log may be discarded at any
// time: its readers then compare the whole partition.
//
// Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/core/codec.h"
#include "store/meta/kv.h"
#include "store/register/registers.h"

namespace covey {

inline constexpr size_t kLogPageBytes = 3 * kKiB;  // with its last key, about one page of LMDB

struct LogPosition {
  uint64_t log = 0;     // never reused; 0: none
  uint64_t offset = 0;  // in bytes
  bool operator==(const LogPosition&) const = default;

  // Positions of one log sort in order.
  std::string encode() const;
  // Malformed bytes give a position that no log contains.
  static LogPosition decode(std::string_view bytes);
  uint64_t hash() const { return log ^ (offset * 0x9e3779b97f4a7c15); }
};

class ChangeLog {
 public:
  // `random` must differ from start to start.
  ChangeLog(Kv& kv, uint64_t random) : kv_(kv), last_id_(random) {}

  size_t page_bytes = kLogPageBytes;

  // Call it in the turn in which the row changes. An entry for a write that then fails is harmless.
  void add(TableId table, PartitionId partition, std::string_view key);

  // Keeps the entries after `from` for the reader, and releases its earlier ones. False: the log
  // does not contain `from`, and the reader starts at end().
  bool subscribe(PartitionId partition, const NodeId& reader, LogPosition from);
  bool contains(PartitionId partition, LogPosition position) const;
  LogPosition end(PartitionId partition) const;

  struct Page {
    std::set<std::string> places;  // the table's number, then the key
    LogPosition next;
  };
  // At most `limit` entries of [from, to). Errors: kStale (they were discarded, or the log is
  // damaged and is discarded now), kIo.
  Result<Page> read(PartitionId partition, LogPosition from, LogPosition to, size_t limit);

  // Those with a log.
  std::vector<PartitionId> partitions() const;
  // Removes all readers but these, and those who are so far behind that comparing `rows` is
  // cheaper.
  void keep_readers(PartitionId partition, const std::vector<NodeId>& readers, uint64_t rows);
  // Erases some stored pages that no reader needs. True: there are more. Errors: those of Kv.
  Task<Result<bool>> trim();

  // For the stop record, which is written after the next fold. Nothing may be added after save().
  Status save(Writer& record);
  void restore(Reader& record);

 private:
  struct Log {
    uint64_t id = 0, end = 0;
    std::string tail;  // the entries that are in no stored page yet
    std::map<NodeId, uint64_t> readers;
    uint64_t begin() const;
  };
  Result<Page> read_pages(PartitionId partition, LogPosition from, LogPosition to,
                          size_t limit) const;
  Status store_tail(PartitionId partition, Log& log);
  Result<WriteBatch> unneeded_pages() const;

  Kv& kv_;
  uint64_t last_id_;
  std::map<PartitionId, Log> logs_;
  bool has_pages_ = true;  // or may have
};

}  // namespace covey
