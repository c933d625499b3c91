// Mover: this node's own part in a change of the layout. It also purges partitions that the node is
// no replica of any more. It works on a few partitions at a time and retries for ever with backoff.
// What is done is durable, so a crash costs at most the work under way.
//
// Loop thread only.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/async/event.h"
#include "base/async/runtime.h"
#include "base/async/scope.h"
#include "cluster/layout/change.h"
#include "cluster/layout/data_mover.h"
#include "cluster/layout/layout_store.h"
#include "gossip/ring/topology.h"

namespace covey {

inline constexpr size_t kMovesAtOnce = 8;
// One call; what is not done then goes on with the next. Stopping the node waits for calls.
inline constexpr Duration kRowsWithin = std::chrono::seconds(60);
inline constexpr Duration kBlocksWithin = std::chrono::seconds(10);
// The next replica in line settles a partition whose holder has not done it for so long.
inline constexpr Duration kSettlePatience = std::chrono::seconds(60);
// Reads that began under the layout before may still want blocks from a node that left.
inline constexpr Duration kPurgeAfter = std::chrono::seconds(20);

class Mover {
 public:
  Mover(Runtime runtime, Kv& kv, const Topology& topology, Duration rows_within)
      : runtime_(runtime), kv_(kv), topology_(topology), rows_within_(rows_within) {}
  // Before start(), and before any other node is heard. It outlives this object.
  void use(DataMover& data) { data_ = &data; }
  DataMover& data() {
    CHECK(data_);
    return *data_;
  }

  // Before a state is adopted under which this node becomes a replica of these: they start empty.
  Task<Status> enter(std::vector<PartitionId> partitions);
  // A state was adopted (or read at start). Errors: kCorrupt, kIo.
  Status adopted(const LayoutState& state);
  // Something may have to be done: call when an adopted state has become visible.
  void wake() { wake_.set(); }
  // What the leader knows.
  void hear(const ChangeView& view);
  NodeReport report() const;
  // Partitions this node has left and not purged yet; outside the layout, also those with hints.
  size_t leaving() const;
  // The leader's newest view of the change under way; nullptr: none, or nothing heard of it yet.
  const ChangeView* view() const { return view_.epoch == epoch_ && joint_ ? &view_ : nullptr; }

  // Works until the scope stops.
  void start(Scope& scope);

 private:
  enum class Kind : uint8_t { kControl, kRows, kSettle, kBlocks, kPurge };
  struct Step {
    Kind kind = Kind::kRows;
    PartitionId partition = 0;
    auto operator<=>(const Step&) const = default;
  };
  struct Retry {
    TimePoint at;
    uint32_t failures = 0;
  };

  Task<void> work(Scope& scope);
  bool take(Step& step);
  bool ready(const Step& step) const;
  bool mine_to_settle(PartitionId partition) const;
  bool has_blocks(PartitionId partition) const;
  Task<Status> execute(Step step);
  Task<Status> finish(Step step, uint32_t epoch);
  void failed(const Step& step, const Error& error);

  Runtime runtime_;
  Kv& kv_;
  const Topology& topology_;
  Duration rows_within_;
  DataMover* data_ = nullptr;

  std::shared_ptr<const LayoutState> state_;
  uint32_t epoch_ = 0;
  bool joint_ = false;
  TimePoint adopted_at_;
  bool control_ = false;
  std::vector<uint8_t> flags_;          // per partition; durable
  std::vector<uint8_t> kept_;           // the same with what is being stored
  std::vector<uint64_t> losses_;        // DataMover::losses() before the blocks were fetched
  std::vector<PartitionId> to_pull_;    // this node is a next replica, and the set changes
  std::vector<PartitionId> to_settle_;  // the set changes and this node is a replica
  PartitionSet leaving_;
  PartitionSet entering_;  // between enter() and adopted(): not to be purged any more
  ChangeView view_;
  std::string error_;
  std::set<Step> running_;
  std::map<Step, Retry> retries_;
  Event wake_;
};

}  // namespace covey
