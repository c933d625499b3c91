// Resync: decides when partitions are compared. At start, when a peer comes back or has a new
// connection, when others speak of rows that this node does not have, and from time to time.
//
// A small partition is compared in full. A large one follows the change logs, and leaves full
// comparisons and tombstones to the audit (audit.h).
//
// Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "store/sync/left_partitions.h"
#include "store/sync/row_sync.h"
#include "store/table/control_store.h"

namespace covey {

class ChangedBlocks;

struct ResyncSettings {
  Duration tick = std::chrono::seconds(1);
  // A whole comparison with all replicas, and the collection of tombstones.
  Duration every = std::chrono::minutes(10);
  // Replaces `every` after a new connection to a replica. The pause limits the work that a bad line
  // causes.
  Duration after_reconnect = std::chrono::seconds(30);
  // Rows that others said are committed are waited for that long before they are pulled.
  Duration missed_after = std::chrono::seconds(2);
  Duration retry = std::chrono::seconds(5);
  Duration work = std::chrono::seconds(120);  // on one partition, before another gets its turn
  size_t at_once = 2;                         // partitions
  uint64_t large_from = 256;  // the size of a partition: its objects plus its MiB of blocks
  // After a layout, or a start. What a node gives up it lets go of earlier, and remembers
  // (cluster/layout/mover.h): this is for what nobody remembers, as after metadata was rebuilt.
  Duration purge_after = std::chrono::seconds(60);
};

// The time between two comparisons of a partition with so many objects. A comparison reads all its
// rows, so a node with millions would do little else at the usual pace.
Duration comparison_pause(Duration usual, int64_t objects);

class Resync {
 public:
  // Everything outlives it.
  Resync(Runtime runtime, Kv& kv, RowSync& rows, RegisterService& registers, ControlStore& control,
         const Topology& topology, ResyncSettings settings = {});

  // Callbacks that fetch, purge and look for the blocks of a partition. Set them before the job
  // starts. Each may be empty. `since`: as in BlockRepair::catch_up.
  std::function<Task<Status>(PartitionId, TimePoint deadline, TimePoint since)> catch_up_blocks;
  std::function<Task<Status>(PartitionId, TimePoint)> purge_blocks;
  std::function<uint64_t(PartitionId)> block_bytes;
  // Whether this node has the blocks of the partition. If not, they are fetched again and again.
  std::function<bool(PartitionId)> has_all_blocks;
  // Called at each tick, and after each turn on a partition, so that the next turn releases only
  // log entries that a start would not need.
  std::function<Task<Status>()> save_checkpoint;
  ChangedBlocks* changed_blocks = nullptr;  // replaces catch_up_blocks in large partitions

  // Segment files went or came back, perhaps with blocks of partitions that this node has left.
  void files_changed() { epoch_ = 0; }

  Job job();

  struct Progress {
    uint64_t partitions = 0;  // that this node replicates
    uint64_t behind = 0;      // of these, not known to be up to date since the last disturbance
    uint64_t rows_left = 0;   // known to be lacking here
    uint64_t to_purge = 0;    // partitions that this node left, and still holds something of
    std::string why;          // why the last attempt on one that is behind failed; empty: none did
  };
  Progress progress() const;
  // The start of the last comparison after which this node had everything of the partition;
  // nullopt: there was none since the node started.
  std::optional<TimePoint> compared(PartitionId partition) const;
  // Not known to be up to date since the last disturbance, or not replicated here.
  bool behind(PartitionId partition) const;
  // The sizes of the partitions that follow the change logs.
  std::map<PartitionId, uint64_t> large_partitions() const;

 private:
  // Rows, then blocks, then tombstones of one partition. It may take many turns.
  struct Pass {
    TimePoint began, rows_ended;
    uint32_t epoch = 0;
    uint64_t disturbed = 0;  // State::disturbed at the start
    std::optional<RowComparison> comparison;
    bool rows_done = false, blocks_done = false, collected = false;
    bool complete = false;  // compared with all replicas
  };
  struct State {
    std::shared_ptr<Pass> pass;             // not finished yet
    std::optional<TimePoint> blocks_since;  // first work on blocks after the last disturbance
    bool behind = true;  // not proven to be up to date since the start or a peer's return
    bool due = true;     // may be set again while it is worked on
    bool running = false;
    bool follows_logs = false;  // large, and no replica runs a release without change logs
    bool rests = false;         // unchanged, in a cluster with distant members
    bool blocks_due = true;     // blocks have to be compared too
    bool reconnected = false;   // to a replica, since the last comparison began
    uint64_t disturbed = 0;     // how often a peer came back: what was compared before may be old
    uint64_t left = 0;
    std::string why;  // the last attempt failed
    TimePoint not_before;
    TimePoint refetch_at;               // blocks that are lacking are looked for again
    std::optional<TimePoint> verified;  // the start of the last pass that succeeded
    TimePoint compared;                 // its end
    uint64_t size = 0;                  // at that time
    uint64_t changes = 0;               // of its rows until then
    uint64_t block_changes = 0;         // likewise, when blocks_due was last considered
    int comparisons_owed = 0;           // at the usual pace, since the last change
  };
  Task<Status> look(Scope& scope);
  Task<void> end_work();
  void follow_layout();
  void follow_peers();
  void follow_connections();
  void follow_time();
  Task<void> sync_control(NodeId node);
  Task<void> bring_missed();
  using SameRoots = std::map<PartitionId, std::vector<NodeId>>;
  Task<SameRoots> same_roots(std::vector<PartitionId> partitions, Compare what);
  Task<void> trim_logs();
  Task<void> follow_growth();
  uint64_t size_of(PartitionId partition) const;
  Task<void> check_resting();
  Task<void> compare_roots();
  // `only_empty`: one that has no objects here, nor on a quorum, and whose blocks are to be
  // checked.
  std::optional<PartitionId> next_due(bool only_empty) const;
  Task<void> worker(bool only_empty);
  Task<void> work(PartitionId partition);
  Task<Status> work_on_rows(PartitionId partition, Pass& pass);
  Task<Status> work_on_blocks(PartitionId partition, Pass& pass);
  bool replica_of(PartitionId partition) const;

  Runtime runtime_;
  Kv& kv_;
  RowSync& rows_;
  RegisterService& registers_;
  ControlStore& control_;
  const Topology& topology_;
  ResyncSettings settings_;
  uint32_t epoch_ = 0;
  TimePoint adopted_;  // that epoch
  std::map<PartitionId, State> states_;
  LeftPartitions left_{
      {runtime_.clock, kv_, registers_.replica(), topology_, block_bytes, purge_blocks}};
  std::set<NodeId> members_, alive_;        // at the last look
  std::map<NodeId, uint64_t> connections_;  // to the nodes of `alive_`, at the last look
  std::vector<CommitNotice> missed_;
  TimePoint missed_since_, resting_checked_, logs_trimmed_;
  bool roots_due_ = false;
  size_t running_ = 0, running_empty_ = 0;
  Scope work_;
};

}  // namespace covey
