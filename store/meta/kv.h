// Kv: the local metadata store. Ordered byte keys to byte values, atomic durable batches, ordered
// scans over a snapshot. It consists of a preallocated journal (one record and one sync per group
// commit; the next group starts when the previous one ends), a bounded in-memory table of what the
// journal holds, and LMDB, into which that table is folded.
//
// Visibility: a batch is visible to get() and scan() on this node as soon as write() has been
// called, before it is durable: later decisions must see earlier ones. Code that sends a value to
// another node first awaits durable() with the version of that value.
//
// Cold rows: get() and scan() block the loop if a row is not in memory. So a node that serves makes
// its look-ups through read(), or calls load() before them.
//
// Failure: an I/O error or a failed sync ends the process with a message (the state of the disk is
// unknown then). A full disk fails write() with kNoSpace before anything of the batch is visible.
//
// Loop thread only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/async/clock.h"
#include "base/async/task.h"
#include "base/core/level.h"
#include "base/core/result.h"

namespace covey {

// Numbers the batches in the order in which they became visible. 0: durable already.
using KvVersion = uint64_t;

class WriteBatch {
 public:
  struct Op {
    std::string key;
    std::optional<std::string> value;  // nullopt: erase
  };
  // REQUIRES: 0 < key.size() <= kKvKeyBytesMax, value.size() <= kKvValueBytesMax. A later op on the
  // same key wins.
  void put(std::string key, std::string value);
  void erase(std::string key);
  bool empty() const { return ops_.empty(); }
  const std::vector<Op>& ops() const { return ops_; }
  std::vector<Op>& ops() { return ops_; }
  size_t bytes() const;

  // Lets this batch use the space that is reserved for a full disk. For batches that free space
  // (tombstones, collection). A batch that only erases may use it anyway.
  void use_reserve() { share_ = Share::kAll; }
  // Lets this batch use a part of that space. For rows that other replicas have acknowledged:
  // without it, replicas whose disks filled up at the same time would stay different.
  void use_repair_share() { share_ = std::max(share_, Share::kRepair); }
  // Lets this batch use a small fixed part of that space. For batches that free nothing themselves
  // but precede a deletion, such as delete markers. The limit keeps them from using up the reserve.
  void use_allowance() { share_ = std::max(share_, Share::kAllowance); }
  enum class Share : uint8_t { kNone, kAllowance, kRepair, kAll };
  Share reserve_share() const;

 private:
  std::vector<Op> ops_;
  Share share_ = Share::kNone;
};

struct KvValue {
  std::string bytes;
  KvVersion version = 0;  // await durable(version) before sending this to another node
};

// A consistent ordered view of [begin, end). Short-lived: never kept across a co_await, and nothing
// is written while one exists (collect first, then write).
class KvIterator {
 public:
  virtual ~KvIterator() = default;
  // False at the end or after an error; then status() says which.
  virtual bool valid() const = 0;
  virtual std::string_view key() const = 0;    // borrowed until next() or seek()
  virtual std::string_view value() const = 0;  // borrowed until next() or seek()
  virtual KvVersion version() const = 0;
  virtual void next() = 0;
  // To the first key >= `key` (never backwards).
  virtual void seek(std::string_view key) = 0;
  virtual Status status() const = 0;  // kCorrupt, kIo
};

// A snapshot has all batches up to `sequence`. The later ones are in the journals from `generation`
// on.
struct KvSnapshot {
  uint64_t sequence = 0, generation = 0;
  uint64_t rows = 0, bytes = 0;
  int64_t made_ms = 0;  // since 1970
};

struct KvJournalState {
  uint64_t first_unarchived = 0;  // earlier generations were copied or skipped
  uint64_t after_skipped = 0;     // earlier generations may lack a copy; 0: none was skipped
};

class Kv {
 public:
  virtual ~Kv() = default;

  // nullopt: certainly absent. Errors: kCorrupt (the row or its page failed its checksum: never
  // treat as absent), kIo.
  virtual Result<std::optional<KvValue>> get(std::string_view key) = 0;
  virtual std::unique_ptr<KvIterator> scan(std::string begin, std::string end) = 0;

  // Runs `look_ups` again and again, until all rows that it asks for are in memory. In the runs
  // before, get() and scan() fail for a cold row, which another thread then reads. So `look_ups`
  // must change nothing but its own results, and wake no task. Its last run is in the turn in which
  // the Task completes; with warm rows that is the first one. False: the deadline came first.
  template <class LookUps>
  Task<bool> load(LookUps look_ups, TimePoint deadline = kNoDeadline) {
    return run_loaded(std::move(look_ups), deadline);
  }
  // The same, with the result of the last run.
  template <class LookUps, class T = std::invoke_result_t<LookUps>>
  Task<T> read(LookUps look_ups) {
    std::optional<T> result;
    co_await load([&] { result.emplace(look_ups()); });
    co_return std::move(*result);
  }
  // One run of `look_ups` as in load(), for code that cannot wait. False: it has met a cold row.
  virtual bool is_loaded(const std::function<void()>& look_ups) {
    look_ups();
    return true;
  }
  // Loads the first rows of [begin, end), for a scan that has side effects or no limit.
  Task<void> load_rows(std::string begin, std::string end, size_t limit = SIZE_MAX);

  // Atomic; visible when the Task is awaited, before it suspends; durable when the Task completes.
  // Errors: kNoSpace, kOverloaded (too much waits for the disk), kTooLarge (a key, a value or the
  // batch): nothing was done. kIo: the process is ending, the outcome is unknown.
  virtual Task<Status> write(WriteBatch batch) = 0;
  // As write(), but it causes no sync of its own: it becomes durable with the next batch that
  // somebody waits for, or when many are deferred. A crash loses it only with all later batches.
  // A nearly full disk accepts a limited amount of these.
  virtual Status write_deferred(WriteBatch batch) = 0;
  // Visible at once and as a whole, but durable only after the next fold: a crash may lose all or
  // some of its rows. For data that can be found again (queues, caches).
  virtual Status write_unlogged(WriteBatch batch) = 0;
  // The same for more rows than the tables in memory hold: folds first if they are full.
  Task<Status> write_bulk(WriteBatch batch);
  // Whether write() refuses, or soon will, because the disk is too slow. False if waiting does not
  // help, as on a full disk. Code that decides and writes in one step checks this first, and awaits
  // relief(), which completes when the disk has caught up or at the deadline.
  virtual bool busy() const { return false; }
  virtual Task<void> relief(TimePoint) { co_return; }
  // Completes when everything up to `version` is durable.
  virtual Task<Status> durable(KvVersion version) = 0;
  virtual KvVersion visible_version() const = 0;
  // The same without the deferred batches at the end, for callers that do not depend on them.
  virtual KvVersion awaited_version() const { return visible_version(); }

  // The number of durable batches over the whole life of the store. It never falls, unless the
  // store was restored from an older copy. Peers remember it, and so notice a store that forgot
  // something.
  virtual uint64_t durable_sequence() const = 0;

  // When it completes, everything that was visible before is in LMDB. For snapshots, clean shutdown
  // and tests.
  virtual Task<Status> fold() = 0;
  // Writes a consistent copy of all rows to the file `path` (snapshot_file.h) while the node
  // serves, at most at this speed. The copy is read back before it gets that name. Errors: kCorrupt
  // (a row is damaged), kNoSpace, kOverloaded (try again), kIo.
  virtual Task<Result<KvSnapshot>> snapshot(std::string path, uint64_t bytes_per_second) = 0;
  virtual KvJournalState journal_state() const { return {}; }
  virtual Levels levels() const { return {}; }
  // Reads all folded rows, at most at this speed, to find damage that no look-up has met. Errors:
  // kCorrupt (KvOptions::damaged is called, too), kOverloaded (try again), kIo.
  virtual Task<Status> verify(uint64_t bytes_per_second) {
    (void)bytes_per_second;
    co_return Status();
  }

  // Waits for background work; afterwards the store may be destroyed. Writes that were awaited are
  // durable already; call fold() before for a fast next start. REQUIRES: no write is under way.
  virtual Task<void> close() { co_return; }

 private:
  // As load(). This one is for a store that has all rows in memory.
  virtual Task<bool> run_loaded(std::function<void()> look_ups, TimePoint) {
    look_ups();
    co_return true;
  }
};

}  // namespace covey
