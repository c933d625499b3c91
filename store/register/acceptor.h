// Acceptor: a replica's side of docs/internals/protocol.md. Pure over the metadata store: a request
// in, an answer and what must be written out. Nothing is answered before what the answer reports is
// durable.
#pragma once

#include <array>
#include <string>
#include <vector>

#include "store/meta/kv.h"
#include "store/register/dead_runs.h"
#include "store/register/messages.h"
#include "store/register/missed_rows.h"
#include "store/register/partition_changes.h"
#include "store/register/positions.h"
#include "store/register/rank_history.h"
#include "store/register/usage.h"

namespace covey {

inline constexpr size_t kLearnRowsBytesMax = 1 * kMiB;  // then an answer is cut

// The tables this node knows, by id.
class TableSet {
 public:
  explicit TableSet(const std::vector<const RegisterTable*>& tables);
  // nullptr: unknown.
  const RegisterTable* find(TableId id) const { return tables_[static_cast<uint8_t>(id)]; }
  const std::vector<const RegisterTable*>& all() const { return all_; }
  // Those whose rows add to what a bucket holds, in the order of their ids.
  const std::vector<const RegisterTable*>& counted() const { return counted_; }

 private:
  std::array<const RegisterTable*, 256> tables_{};
  std::vector<const RegisterTable*> all_, counted_;
};

// What became of a row that another replica had.
enum class Merged : uint8_t {
  kTaken = 0,
  kKnown = 1,  // this replica has it or a later one
  kFloor = 2,  // refused by the floor: the holder has to write it again under a new rank
};

class Acceptor {
 public:
  Acceptor(Kv& kv, const TableSet& tables)
      : kv_(kv), tables_(tables), usage_(kv, tables), positions_(kv) {}

  // The caller writes `batch` at once (no suspension in between, so that steps see one another),
  // or, if it is empty, awaits durable(after); then it sends the reply.
  struct Outcome {
    Reply reply;
    WriteBatch batch;
    KvVersion after = 0;
    std::vector<VersionId> moved_bodies;  // the reply needs them, but they are not rows
  };
  // The answer has a text if the partition has stream rows here.
  Outcome prepare(PartitionId partition, const Ballot& ballot);
  Outcome learn(const RegisterKey& key, const Ballot& ballot);
  // Rows of [from.key, end), up to the `limit`th that exists.
  Outcome learn_rows(const RegisterKey& from, const std::string& end, uint64_t limit,
                     const Ballot& ballot);
  // The first `limit` positions after `after` that lie below the ballot. Each is a companion of the
  // answer: its key is the position and the change row's key, and its entry is that row.
  Outcome learn_positions(const StreamName& stream, const Rank& after, uint64_t limit,
                          const Ballot& ballot);
  // Takes the row with all its companions, or nothing. `epoch` is the layout epoch this node has
  // adopted: rows of other epochs are refused. REQUIRES: belong(entry, companions).
  Outcome accept(const RegisterKey& key, const Entry& entry, const Companions& companions,
                 const std::vector<Attachment>& attachments, const Fence& fence, uint32_t epoch);
  Outcome read(const RegisterKey& key, Want want, const Fence& fence);
  Outcome put_attachments(PartitionId partition, const std::vector<Attachment>& rows,
                          const Fence& fence);
  Outcome read_attachment(PartitionId partition, const VersionId& owner, std::string_view suffix);
  Outcome fence(PartitionId partition, const Fence& fence);

  // Marks rows that are still of that rank as committed (batch: for write_patched).
  WriteBatch committed(const std::vector<CommitNotice>& notices);

  // This replica still lacks the row, or a later one. Errors: kCorrupt.
  Result<bool> lacks(const CommitNotice& row);

  // Joins a row that is known to be committed, whatever is promised here, but never at or below the
  // floor (protocol.md, "Merging"). Adds to `batch`. With an equal rank only the attachments
  // and the flag are taken over. Rows of tables that join are joined. REQUIRES: entry.committed.
  // Errors: kCorrupt.
  Result<Merged> merge(const RegisterKey& key, const Entry& entry,
                       const std::vector<Attachment>& attachments, WriteBatch& batch);
  // Raises a bucket's fence to at least `generation`.
  Status merge_fence(PartitionId partition, const BucketId& bucket, uint64_t generation,
                     WriteBatch& batch);
  // Drops tombstones that are still of these ranks and committed, and raises the floor to the
  // highest dropped (docs/internals/protocol.md; the proof is the caller's). Returns how many.
  Result<size_t> collect(PartitionId partition, const std::vector<CommitNotice>& tombstones,
                         WriteBatch& batch);

  PartitionChanges& changes() { return changes_; }
  UsageRows& usage() { return usage_; }
  Positions& positions() { return positions_; }
  MissedRows& missed() { return missed_; }
  DeadRuns& dead_runs() { return dead_runs_; }

  Result<PartitionState> partition(PartitionId partition, KvVersion& after);
  // nullopt: no data of it was reclaimed.
  std::optional<Outcome> without_data(TableId id, std::string_view row);
  // nullopt: not fenced out. `is_newer`: the fence here is lower than this one.
  std::optional<Outcome> fenced(PartitionId partition, const Fence& fence,
                                bool* is_newer = nullptr);

 private:
  // What else a replica writes when `fresh` takes the place of `old` (nullptr: there was no row).
  void replaced(const RegisterKey& key, std::string_view store_key, const EntryView* old,
                const Entry& fresh, WriteBatch& batch);
  // Adds the companions to `out`. The refusal if one of them cannot be taken.
  std::optional<Outcome> take_companions(PartitionId partition, const Rank& floor,
                                         const Companions& companions, Outcome& out);
  Result<Merged> join(const RegisterTable& table, const RegisterKey& key, const Entry& entry,
                      const std::vector<Attachment>& attachments, WriteBatch& batch);

  Kv& kv_;
  const TableSet& tables_;
  PartitionChanges changes_;
  RankHistory history_;
  MissedRows missed_;
  DeadRuns dead_runs_;
  UsageRows usage_;
  Positions positions_;
};

// Whether the partition has stream rows here, or may have.
bool has_event_streams(Kv& kv, PartitionId partition);
// A failure of this replica as an answer.
Acceptor::Outcome refusal(const Error& error);

}  // namespace covey
