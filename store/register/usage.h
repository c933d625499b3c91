// UsageRows: this replica's count of what each bucket holds in a partition. A count changes in the
// same batch as the row, so that a crash keeps both changes or neither.
//
// A partition without counts has to be counted by a walk over all its rows: after an upgrade from a
// release that did not count, after a rebuild, or when the partition has just come to this node.
// During the walk, changes of rows that it has passed are counted at once. The walk counts the
// other rows when it reaches them.
//
// Loop thread only.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "store/meta/kv.h"
#include "store/register/entry.h"
#include "store/register/registers.h"

namespace covey {

class TableSet;

inline constexpr size_t kUsageWalkRows = 1024;  // rows of a walk between two yields

class UsageRows {
 public:
  UsageRows(Kv& kv, const TableSet& tables) : kv_(kv), tables_(tables) {}

  // Counts that `fresh` replaces `old` (nullptr: there was no row). Adds the counts to `batch`; the
  // caller then adds the row and writes the batch at once.
  void replaced(const RegisterTable& table, const RegisterKey& key, std::string_view store_key,
                const EntryView* old, const Entry& fresh, WriteBatch& batch);
  // The look-ups of replaced(), for Kv::load.
  void look_up(const RegisterKey& key);

  bool counted(PartitionId partition) { return state_of(partition).counted; }
  // By bucket. Errors: kUnavailable (not counted yet), kCorrupt.
  Result<std::map<BucketId, Usage>> of(PartitionId partition);
  // The same through Kv::read.
  Task<Result<std::map<BucketId, Usage>>> read(PartitionId partition) {
    return kv_.read([this, partition] { return of(partition); });
  }
  // Loads what counted() and of() read, of all partitions.
  Task<void> load() {
    return kv_.load_rows(table_begin(TableId::kUsages), table_end(TableId::kUsages));
  }

  // Goes on with the walk over partitions that are not counted yet. False: all of `partitions` are
  // counted. Errors: as Kv::write.
  Task<Result<bool>> count_some(std::vector<PartitionId> partitions);
  // The counts of the partition are wrong now: its rows were changed without replaced().
  void forget(PartitionId partition);
  // Rises whenever a partition may have to be counted again.
  uint64_t forgotten() const { return forgotten_; }

 private:
  struct State {
    bool known = false, counted = false;
    std::string walked;  // store keys below this one are counted; empty: none
  };
  State& state_of(PartitionId partition);
  Result<Usage> stored_usage(const std::string& key) const;
  Status walk(PartitionId partition, State& state, size_t& left, WriteBatch& batch);
  void add(PartitionId partition, const BucketId& bucket, const Usage& change, WriteBatch& batch);

  Kv& kv_;
  const TableSet& tables_;
  std::vector<State> states_;  // by partition
  uint64_t forgotten_ = 0;
};

// The keys of the rows with a bucket's count, and with the note that the partition is counted. Code
// that erases rows of the partition directly erases that note first.
std::string usage_store_key(PartitionId partition, const BucketId& bucket);
std::string counted_store_key(PartitionId partition);

}  // namespace covey
