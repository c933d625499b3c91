// Replica: this node as one of the replicas of its partitions. The acceptor decides; the replica
// writes what was decided, and answers when that is on disk.
#pragma once

#include <vector>

#include "base/async/runtime.h"
#include "store/register/acceptor.h"
#include "store/register/grants.h"
#include "store/register/holdings.h"
#include "store/register/placement.h"
#include "store/register/walk.h"

namespace covey {

// How long a write waits for a disk that is behind before it is refused; well below what makes
// others turn to another replica.
inline constexpr Duration kReliefMax = std::chrono::milliseconds(300);
// A row leaves after the last piece of its block, so only a lost packet keeps it waiting.
inline constexpr Duration kBlockFollowsWithin = std::chrono::seconds(1);

// Whether a replica answers it without any change.
bool only_reads(Verb verb);

class Replica {
 public:
  // Everything outlives it.
  Replica(Runtime& runtime, Kv& kv, const TableSet& tables, Placement& placement,
          Holdings& holdings, LeaseGrants& grants)
      : clock_(runtime.clock),
        loop_(runtime.loop),
        kv_(kv),
        tables_(tables),
        placement_(placement),
        holdings_(holdings),
        grants_(grants),
        acceptor_(kv, tables) {}

  // What another node asks. A promise to it ends what this node holds. Completes when what the
  // reply reports is durable.
  Task<Reply> answer(const Request& request);
  // What this node asks of itself, in three steps: loaded (Kv::load), decided at once, and
  // answered.
  Task<bool> load(const Request& request, TimePoint deadline) {
    return kv_.load([this, &request] { look_up(request); }, deadline);
  }
  // The look-ups of Acceptor::accept and Acceptor::merge for one row, for Kv::load.
  void look_up_replaced(const RegisterKey& key, const Entry& fresh);
  Kv& kv() { return kv_; }
  Acceptor::Outcome decide(const Request& request);
  Task<Reply> finish(Acceptor::Outcome outcome);
  // Stores attachments ahead of their row, each in a batch of its own. A row that is written again
  // brings those of its companions, too, which may be more than one batch holds.
  Task<Status> store_singly(PartitionId partition, std::vector<Attachment> attachments);

  // Such an Accept gets its Nack whatever its guard says: the Nack can prove that it was not
  // written.
  bool is_overtaken(const AcceptRequest& accept);
  // Waits for a moment until the block is durable here, too. True: it is on a quorum.
  Task<bool> completes_quorum(PartitionId partition, BlockUnderWay block);
  // Whether the first block of a version is durable here by the deadline. Empty: it never is.
  std::function<Task<bool>(PartitionId, VersionId, TimePoint)> await_block;
  // The inline body of a version, if it has become a block here. Errors: kNotFound, and those of
  // the disk.
  std::function<Task<Result<Blob>>(PartitionId, VersionId)> read_moved_body =
      [](PartitionId, VersionId) -> Task<Result<Blob>> { co_return fail(ErrorCode::kNotFound); };

  // Hears of each row that this replica learns to be chosen, whoever wrote it.
  std::function<void(const RegisterKey&, const Rank&)> on_chosen = [](auto&, auto&) {};
  // The rows are chosen. It blocks unless they were just written, or load() has got them as a
  // Verb::kCommitted.
  void mark_committed(const std::vector<CommitNotice>& notices);
  // The disk is behind: a write waits for relief() first, before it looks anything up.
  bool behind() const { return kv_.busy(); }
  Task<void> relief(TimePoint deadline);

  // ---- for anti-entropy, store/sync (merge.cpp)
  struct MergeRow {
    RegisterKey key;
    Entry entry;
    std::vector<Attachment> attachments;
  };
  // Joins committed rows that another replica has under layout epoch `under`; durable, with their
  // attachments, when it completes. One outcome per row. Errors: kStale (this node has adopted
  // another epoch or is no replica: nothing was done), kNoSpace, kOverloaded, kCorrupt.
  Task<Result<std::vector<Merged>>> merge(PartitionId partition, uint32_t under,
                                          std::vector<MergeRow> rows);
  Task<Status> merge_fences(PartitionId partition, uint32_t under, std::vector<Fence> fences);
  // Drops tombstones and raises the floor. REQUIRES: under epoch `under` every replica of the
  // partition is proven to have at least these ranks. Returns how many were dropped.
  Task<Result<size_t>> collect(PartitionId partition, uint32_t under,
                               std::vector<CommitNotice> tombstones);
  uint64_t changes(PartitionId partition) { return acceptor_.changes().of(partition); }
  // Rows were erased behind this replica's back (a purge).
  void purged(PartitionId partition) {
    acceptor_.changes().add(partition);
    acceptor_.usage().forget(partition);
    acceptor_.dead_runs().clear();
  }

  Acceptor& acceptor() { return acceptor_; }
  void limit_walks(WalkLimits limits) { walk_limits_ = limits; }
  // By the walks of listings, since this process started.
  uint64_t rows_walked() const { return rows_walked_; }

 private:
  void look_up(const Request& request);
  Acceptor::Outcome outcome_of(const Request& request);
  Task<void> add_moved_bodies(const Request& request, Acceptor::Outcome& outcome);
  Task<Reply> range(const RangeRequest& query);
  std::vector<Attachment> lacking(PartitionId partition, std::vector<Attachment> all);
  // kStale: this node has adopted another epoch, or is no replica.
  Status placed(PartitionId partition, uint32_t under);

  Clock& clock_;
  Loop& loop_;
  Kv& kv_;
  const TableSet& tables_;
  Placement& placement_;
  Holdings& holdings_;
  LeaseGrants& grants_;
  Acceptor acceptor_;
  WalkLimits walk_limits_;
  uint64_t rows_walked_ = 0;
};

}  // namespace covey
