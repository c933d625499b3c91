// ControlStore: the replicated control tables. Every row lives on every node, in memory and in Kv.
// A write is stamped with a hybrid logical clock, stored here, pushed to all members and complete
// when a majority has it on disk. Nodes compare digests when one comes back and from time to time,
// and pull what they lack: merging is a join, so order does not matter. Nobody pulls from a node
// that is no member, so such a node pushes what it has. A push that a member or a gateway has
// missed is repeated until it arrives.
//
// What a node holds may be old: it was away, or a push did not reach it. A majority of the members
// that say, under one layout epoch, that they have nothing more proves that it is not (confirm()).
//
// Rows are ordered by their origin, then by their stamp. put() and remove() begin a new origin,
// whereas replace() keeps that of the row it edits. Tombstones of accounts are erased up to a
// floor: a node that has no row for a key treats it as deleted at its floor
// (docs/internals/adr/0037-accounts.md).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/async/event.h"
#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "base/crdt/hlc.h"
#include "gossip/ring/topology.h"
#include "proto/peers.h"
#include "proto/rows.pb.h"
#include "store/meta/kv.h"
#include "store/table/control.h"
#include "store/table/control_lock.h"
#include "store/table/missed_pushes.h"

namespace covey {

// A condition on other rows than the one that is replaced, such as that a name is unused. Calls
// with the same `lock` exclude each other.
struct ControlGuard {
  std::string lock;
  std::function<Status()> check;  // null: no condition
};

struct ControlLimits {
  // Beyond this, put() and replace() create no row. Rows of other nodes and revocations are
  // accepted up to twice as many.
  size_t rows = 100'000;
  size_t tombstones = 10'000;  // of accounts; then the older half is erased
};

class ControlStore : public ControlTables, public PeerHandler {
 public:
  // Everything outlives it. Registers itself as the handler of PeerService::kControl. `scope`
  // takes the calls that a majority has overtaken, and is joined before this object is destroyed.
  ControlStore(Runtime runtime, Scope& scope, Kv& kv, Peers& peers, const Topology& topology);

  ControlLimits limits;

  // Reads what this node has. Before anything else.
  Status load();
  // Compares with the other nodes from time to time.
  Job job();
  MissedPushes& missed() { return missed_; }
  // One comparison with one node: pulls what it has and we lack, pushes nothing. `epoch` not 0:
  // kUnavailable if the other one works under another layout. What was pulled is durable.
  // The deadline is optional, because each call to the peer has its own limit.
  Task<Status> sync_with(NodeId peer, uint32_t epoch = 0, TimePoint deadline = kNoDeadline);
  // While the layout changes: this node has every row that was acknowledged before. Errors:
  // kUnavailable (no majority of the current members answers).
  Task<Status> catch_up(TimePoint deadline);

  std::optional<std::string> get(std::string_view table, std::string_view key) const override;
  std::vector<std::pair<std::string, std::string>> list(std::string_view table) const override;
  Task<Status> put(std::string table, std::string key, std::string value,
                   TimePoint deadline) override;
  Task<Status> remove(std::string table, std::string key, TimePoint deadline) override;
  Task<Status> replace(std::string table, std::string key, std::optional<std::string> expected,
                       std::optional<std::string> value, TimePoint deadline) override;
  // Who asks while a comparison is under way waits for the next one, together with all others, so
  // that many questions cost little.
  Task<Status> confirm(TimePoint deadline) override;
  Task<Status> rewrite(std::string table, std::string key, std::string value,
                       TimePoint deadline) override;
  void on_change(std::string table, std::function<void(std::string_view key)> watcher) override;

  // replace() under a further condition. Errors: also those of the guard.
  Task<Status> replace_if(ControlWrite write, std::optional<std::string> expected,
                          ControlGuard guard, TimePoint deadline);
  // put() and remove() of several rows, which take effect together, even if the tables are full.
  Task<Status> write_all(std::vector<ControlWrite> writes, TimePoint deadline);
  bool has_tombstone(std::string_view table, std::string_view key) const;
  // Whether another node wrote the row or tombstone.
  bool is_foreign(std::string_view table, std::string_view key) const;
  // Whether the cluster has reached this level (proto/protocol.h).
  bool has_level(uint32_t level) const;

  // Erases the older tombstones of accounts if `limits` call for it. The job does this on one node,
  // but any number may. Errors: as confirm().
  Task<Status> raise_floor(TimePoint deadline);
  int64_t floor_ms() const { return floor_ms_; }
  size_t row_count() const { return rows_.size(); }  // including tombstones

  Task<Result<PeerMessage>> serve(NodeId from, PeerMessage request) override;

 private:
  using RowKey = std::pair<std::string, std::string>;  // table, key

  using Rows = std::map<RowKey, rows::ControlRow>;

  Status check_room(const ControlWrite& write) const;
  Result<rows::ControlRow> stamped_row(ControlWrite write);
  Task<Status> write_locked(ControlWrite write, std::optional<std::string> expected);
  Task<Status> write(std::vector<rows::ControlRow> rows, TimePoint deadline);
  Task<Status> push_until(rows::ControlMessage page, TimePoint deadline);  // through layout changes
  // Majority of the members, of both sets while joint. kStale: the layout has changed meanwhile.
  Task<Status> push(rows::ControlMessage push, TimePoint deadline);
  // The highest floor that a node has proposed; null: none.
  const rows::ControlRow* fence() const;
  Status check_fence(const rows::ControlMessage& push) const;
  // Takes the rows that are newer than ours, and drops those that the sender of a page has erased;
  // durable when it completes. REQUIRES: a page with a higher floor has all rows of its sender.
  Task<Status> merge(rows::ControlMessage message);
  std::vector<RowKey> erased_by_sender(const rows::ControlMessage& page) const;
  // nullopt erases the row.
  void set_row(const RowKey& key, std::optional<rows::ControlRow> row);
  void adopt_floor(int64_t floor_ms);
  // Every row that was in memory before the call is durable when it completes.
  Task<Status> store();
  Task<Result<rows::ControlMessage>> digest_of(NodeId peer, uint32_t epoch, TimePoint deadline);
  Task<Result<rows::ControlMessage>> page_of(NodeId peer, std::string after, TimePoint deadline);
  Task<Status> pull(NodeId peer, TimePoint deadline);
  Task<Status> pull_with_floor(NodeId peer, TimePoint deadline);
  // Pushes all rows to `peer`, unless it has the same.
  Task<Status> hand_over(NodeId peer);
  Task<Status> compare_with_majority(TimePoint deadline);
  Task<Status> compare_with_all();
  uint64_t digest() const;
  Rows::const_iterator row_after(std::string_view place) const;
  rows::ControlMessage page_after(std::string after) const;

  Runtime runtime_;
  Scope& scope_;
  Kv& kv_;
  Peers& peers_;
  const Topology& topology_;
  Hlc hlc_;
  Rows rows_;
  size_t tombstones_ = 0;  // that may be erased
  uint64_t hash_sum_ = 0;  // of rows_
  int64_t floor_ms_ = 0, stored_floor_ms_ = 0;
  // Rows that Kv has not taken yet. They are in force, so that a slow disk keeps no deleted key
  // alive, but this node acknowledges nothing until they are stored.
  std::set<RowKey> unstored_;
  std::set<RowKey> erased_;                 // tombstones that Kv keeps until it has the floor
  mutable std::optional<uint64_t> digest_;  // of rows_, below kAccountsLevel
  struct Rounds {                           // comparisons by confirm(), counted; one at a time
    uint64_t begun = 0, ended = 0, good = 0;
    TimePoint not_before;
    Status failure;               // of the last one
    std::shared_ptr<Event> over;  // set at the end of the one under way
  };
  Rounds rounds_;
  Semaphore adoption_{1};  // each pull_with_floor() holds a copy of all rows in memory
  struct Agreed {          // when a distant member last had the same rows
    TimePoint at;
    uint64_t digest = 0, connection = 0;
  };
  std::map<NodeId, Agreed> agreed_;
  MissedPushes missed_{topology_, [this](NodeId node) { return hand_over(node); }};
  std::vector<std::pair<std::string, std::function<void(std::string_view)>>> watchers_;
  ControlLock lock_{runtime_, scope_, *this, peers_.self()};
};

}  // namespace covey
