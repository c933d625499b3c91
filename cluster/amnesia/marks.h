// Marks: what this node remembers of every other one, durable in its metadata
// (docs/internals/formats/registers.md). Loop thread only.
#pragma once

#include <map>
#include <optional>
#include <unordered_map>

#include "base/async/event.h"
#include "base/async/runtime.h"
#include "cluster/amnesia/sessions.h"
#include "cluster/amnesia/trailer.h"
#include "store/meta/kv.h"

namespace covey {

inline constexpr size_t kMarksMax = 4096;
// What was heard is durable so soon, and no more often written. A power cut of this node loses what
// came later.
inline constexpr Duration kMarksWithin = std::chrono::milliseconds(100);

// The counts of messages between this node and a peer (trailer.h). They are stored together with
// marks, and never cause a write of their own.
struct Receipts {
  uint64_t own = 0;  // messages that this node has received from the peer
  // The highest Counters::received and Counters::stored in this session of the peer.
  uint64_t session = 0, reported = 0, reported_stored = 0;
  bool operator==(const Receipts&) const = default;
};

class Marks {
 public:
  Marks(Runtime runtime, Kv& kv) : runtime_(runtime), kv_(kv) {}

  // Once, before anything else. Errors: kCorrupt, kIo.
  Status load();
  Mark of(const NodeId& node) const;
  const std::unordered_map<NodeId, Mark>& all() const { return marks_; }

  Receipts receipts_of(const NodeId& node) const;
  // For a message to the node.
  Counters counters_for(const NodeId& node) const;
  void count_message_from(const NodeId& node);

  // The node said this in this session. False: it is not the session that is remembered.
  bool heard(const NodeId& node, const Trailer& trailer);
  // Judges a start of the node, and when it is fine remembers it durably. `counters` came with the
  // claim. Errors: kNoSpace, kOverloaded, kIo; nothing may be relied on then.
  Task<Result<Verdict>> admit(NodeId node, SessionStart start, StartHistory history,
                              std::optional<Counters> counters);

  // How often the cluster was recovered. A recovery accepts what its nodes have lost, so a higher
  // number than before erases all marks, and returns true.
  bool follow_recoveries(uint32_t recoveries);
  uint32_t recoveries() const { return recoveries_.value_or(0); }

  // The rows that differ from those on the disk.
  WriteBatch unsaved() const;

  // This node's own sequence as others are to remember it: what it writes only to remember others
  // does not count, or idle nodes would keep each other writing.
  uint64_t own_sequence() const;
  // Counts changes: equal counts, equal marks.
  uint64_t changes() const { return changes_; }

  // Completes at the next change after `count`, or at wake().
  Task<void> changed_after(uint64_t count);

  // Writes what was heard, until stop is requested.
  Task<void> run(Scope& scope);
  // Lets run() see that stop was requested.
  void wake() { something_.set(), news_.set(); }

 private:
  void changed() {
    ++changes_;
    if (!something_.is_set()) something_.set();
    if (!news_.is_set()) news_.set();
  }
  Task<Status> save();

  Runtime runtime_;
  Kv& kv_;
  std::unordered_map<NodeId, Mark> marks_;
  std::unordered_map<NodeId, Mark> saved_;  // what is durable
  std::map<NodeId, Receipts> receipts_, saved_receipts_;
  std::optional<uint32_t> recoveries_, saved_recoveries_;  // releases up to 1.1 stored none
  uint64_t changes_ = 0;
  KvVersion run_first_ = 0, run_last_ = 0;  // the last unbroken run of batches with marks alone
  Event something_, news_;                  // for run(), and for changed_after()
};

}  // namespace covey
