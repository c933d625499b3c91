// UnfoldedRows: rows that the target does not have yet. Writes go to the active table; one fold at
// a time moves a table into the target. Both tables are searched before the target.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/async/event.h"
#include "base/async/runtime.h"
#include "store/meta/change_log.h"
#include "store/meta/durability.h"
#include "store/meta/fold_target.h"
#include "store/meta/journal.h"
#include "store/meta/journal_upkeep.h"
#include "store/meta/kv.h"
#include "store/meta/mem_table.h"
#include "store/meta/open_kv.h"
#include "store/meta/relief.h"
#include "store/meta/row_templates.h"

namespace covey {

class UnfoldedRows {
 public:
  UnfoldedRows(const KvOptions& options, Runtime runtime, Scope& scope, FoldTarget& target,
               JournalFiles& files, Journal& journal, JournalUpkeep& upkeep, Durability& durability,
               Relief& relief, ChangeLog& log);

  // As the functions of Kv with these names.
  Result<std::optional<KvValue>> get(std::string_view key);
  std::unique_ptr<KvIterator> scan(std::string begin, std::string end);
  KvVersion visible() const { return visible_; }
  RowTemplates& templates() { return templates_; }

  // Makes a batch visible. `version`: the next one.
  void apply_journaled(WriteBatch batch, KvVersion version);
  // The same without the journal. `version`: what a reader of these rows has to wait for.
  void apply(WriteBatch batch, KvVersion version);
  size_t bytes() const { return active_->bytes() + (folding_ ? folding_->bytes() : 0); }

  // ---- Folding

  // While the journal is replayed, and after the last batch. Errors: as fold_once().
  Task<Status> fold_replayed(FoldPosition covered);
  void replayed(KvVersion last);
  void start_fold_if_due();
  // Erased rows stay in the tables until a fold, and a node without writes has no other reason to
  // begin one. This begins one when scans have spent enough work on such rows.
  void start_fold_for_scans();
  // REQUIRES: no fold is under way.
  void start_fold();
  // REQUIRES: no fold is under way. Errors: kNoSpace (tried again later), kIo.
  Task<Status> fold_once();
  // As Kv::fold.
  Task<Status> fold();
  // Waits for the fold that is under way, and for those that follow at once.
  Task<void> folds_ended();
  // Before the store closes.
  Task<void> stop_idle_folds();
  bool no_space() const { return no_space_; }  // the target could not grow

 private:
  std::string unpacked(std::string_view key, std::string stored);
  std::shared_ptr<MemTable> freeze(uint64_t sequence);
  Task<void> fold_in_background();
  Task<void> fold_when_idle();

  const KvOptions& options_;
  Runtime runtime_;
  Scope& scope_;
  FoldTarget& target_;
  JournalFiles& files_;
  Journal& journal_;
  JournalUpkeep& upkeep_;
  Durability& durability_;
  Relief& relief_;
  ChangeLog& log_;
  RowTemplates templates_;
  KvVersion visible_ = 0;
  std::shared_ptr<MemTable> active_ = std::make_shared<MemTable>();
  // Null: none, else being folded or (disk full) to be tried again.
  std::shared_ptr<MemTable> folding_;
  FoldPosition position_;  // what folding_ covers
  TimePoint retry_at_;
  uint64_t erased_passed_ = 0;  // by scans, since the last fold
  size_t replayed_bytes_ = 0;   // in the active table, if they may stay there for a while
  bool running_ = false, awaits_idle_ = false;
  Scope idle_scope_;
  bool no_space_ = false;
  Event ended_;
};

}  // namespace covey
