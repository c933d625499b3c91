// KvStore: the Kv of store/meta. Writes go to the tables in memory and to the queue of the journal
// at once; one commit at a time writes a group to the journal. Commits run only while somebody
// waits for one, or many batches are deferred.
//
// Its parts: group_queue.h and durability.h (group commit), journal.h and journal_upkeep.h,
// unfolded_rows.h (tables and folding), relief.h and room_watch.h (a slow or full disk),
// cold_reads.h (rows that are not in memory), folded_reads.h (snapshots and checks), change_log.h.
#pragma once

#include <bitset>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/async/runtime.h"
#include "store/meta/body_rows.h"
#include "store/meta/cold_reads.h"
#include "store/meta/durability.h"
#include "store/meta/fold_target.h"
#include "store/meta/folded_reads.h"
#include "store/meta/group_queue.h"
#include "store/meta/journal.h"
#include "store/meta/journal_files.h"
#include "store/meta/journal_upkeep.h"
#include "store/meta/open_kv.h"
#include "store/meta/relief.h"
#include "store/meta/room_watch.h"
#include "store/meta/small_start.h"
#include "store/meta/unfolded_rows.h"

namespace covey {

class KvStore : public Kv {
 public:
  KvStore(KvOptions options, Runtime runtime, FoldTarget& target);
  // REQUIRES: close() was awaited, or nothing runs in the background.
  ~KvStore() override;

  // Recovery; once, before anything else.
  Task<Status> open();

  Result<std::optional<KvValue>> get(std::string_view key) override;
  std::unique_ptr<KvIterator> scan(std::string begin, std::string end) override;
  bool is_loaded(const std::function<void()>& look_ups) override {
    return cold_.missed_by(look_ups).empty();
  }
  Task<Status> write(WriteBatch batch) override;
  Status write_deferred(WriteBatch batch) override;
  Status write_unlogged(WriteBatch batch) override;
  bool busy() const override;
  Task<void> relief(TimePoint deadline) override;
  KvFull full();  // as full_disk() in open_kv.h
  // Of rows that so far stand only in the journal.
  uint64_t unfolded_bytes() const { return rows_.bytes(); }
  Task<Status> durable(KvVersion version) override;
  KvVersion visible_version() const override { return rows_.visible(); }
  KvVersion awaited_version() const override { return awaited_; }
  Levels levels() const override;
  uint64_t durable_sequence() const override { return durability_.version(); }
  Task<Status> fold() override { return rows_.fold(); }
  Task<Result<KvSnapshot>> snapshot(std::string path, uint64_t bytes_per_second) override;
  Task<Status> verify(uint64_t bytes_per_second) override;
  KvJournalState journal_state() const override;
  Task<void> close() override;
  ChangeLog& change_log() { return log_; }
  RowTemplates& row_templates() { return rows_.templates(); }
  BodyArrivals& body_arrivals() { return bodies_; }
  // Whether the recent commits took as long as a hard disk needs.
  bool flushes_slowly() const { return flushes_slowly_; }

 private:
  Task<bool> run_loaded(std::function<void()> look_ups, TimePoint deadline) override {
    return cold_.load(std::move(look_ups), deadline);
  }
  enum class Sync : uint8_t { kNow, kDeferred };
  Status admit(const WriteBatch& batch, size_t bytes, Sync sync = Sync::kNow) const;
  Status enqueue(WriteBatch batch, Sync sync);
  bool is_commit_due() const;
  void refused();
  void start_commit();
  Task<void> commit_groups();
  void tell_damage(const Error& error);

  KvOptions options_;
  Runtime runtime_;
  FoldTarget& target_;
  Scope scope_;
  JournalFiles files_;
  Journal journal_;
  Relief relief_;
  Durability durability_;
  JournalUpkeep upkeep_;
  ChangeLog log_;
  BodyArrivals bodies_;
  UnfoldedRows rows_;
  RoomWatch room_;
  SmallStart small_;
  ColdReads cold_;
  FoldedReads folded_;
  GroupQueue queue_;
  KvVersion awaited_ = 0;         // of the last batch that was not deferred
  std::bitset<64> slow_commits_;  // of the last ones
  bool flushes_slowly_ = false;
  size_t allowance_used_ = 0;  // bytes, see WriteBatch::use_allowance()
  bool committing_ = false, closing_ = false;
  bool damage_told_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

// REQUIRES: `kv` was opened by open_kv.h.
bool flushes_slowly(Kv& kv);

}  // namespace covey
