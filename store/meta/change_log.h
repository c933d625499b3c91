// ChangeLog: the keys of the rows that this replica has changed, in order, for each partition that
// has readers (docs/internals/adr/0034-change-log.md).
//
// A log is a function of the journal: each journaled put of a replicated row adds one entry. Every
// fold saves the logs, so replaying the journal restores each entry at the offset that it had.
// Any log may be discarded at any time: its readers then compare the whole partition.
//
// Loop thread only.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/async/rng.h"
#include "base/core/codec.h"
#include "base/core/ids.h"
#include "base/core/limits.h"
#include "store/meta/kv.h"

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
  // Both outlive it.
  ChangeLog(Kv& kv, Rng& rng) : kv_(kv), rng_(rng) {}

  size_t page_bytes = kLogPageBytes;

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

  // Durable after the next fold. False: there was no log.
  bool discard_all();
  // Those with a log.
  std::vector<PartitionId> partitions() const;
  // Removes all readers but these, and those who are so far behind that comparing `rows` is
  // cheaper.
  void keep_readers(PartitionId partition, const std::vector<NodeId>& readers, uint64_t rows);
  // Erases some stored pages that no reader needs. True: there are more. Errors: those of Kv.
  Task<Result<bool>> trim();

  // ---- For the store, which applies `rows` without the journal.

  // Takes each journaled batch in order, when it is written and when it is replayed.
  void follow(const WriteBatch& batch, WriteBatch& rows);
  // Saves the logs in the fold that ends at `sequence`.
  void save(uint64_t sequence, WriteBatch& rows);
  // Before the replay. Logs that another fold has saved are ignored. Errors: kCorrupt, kIo.
  Status restore(uint64_t sequence);

 private:
  struct Log {
    uint64_t id = 0, end = 0;
    std::string tail;  // the entries that are in no stored page yet
    std::map<NodeId, uint64_t> readers;
    uint64_t begin() const;
  };
  Result<Page> read_pages(PartitionId partition, LogPosition from, LogPosition to,
                          size_t limit) const;
  static void store_tail(PartitionId partition, Log& log, WriteBatch& rows);
  void follow_subscription(PartitionId partition, std::string_view note);
  Result<WriteBatch> unneeded_pages() const;

  Kv& kv_;
  Rng& rng_;
  std::map<PartitionId, Log> logs_;
  bool has_pages_ = true;  // or may have
  bool is_saved_ = false;  // the store has a row from save()
};

// REQUIRES: `kv` comes from open_kv() or open_local_kv().
ChangeLog& change_log_of(Kv& kv);

}  // namespace covey
