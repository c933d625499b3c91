// Orphans: what failed PUTs, crashed uploads and missed rows left behind: blocks, and attachments
// of objects. docs/internals/adr/0003-orphans.md argues why this loses nothing.
//
// A version whose data is old and that no row here names is judged by all replicas of its home
// partition. Each first refuses it durably, unless a row of its own names it. The refusal comes
// before the look, so that nothing slips in between. From then on it takes neither an Accept of a
// row that brings the version's blocks nor such a block. When all have refused, no row names it and
// none ever will: all drop it. When one knows it, or does not answer, nothing is dropped; in the
// first case the others take their refusals back.
//
// One replica judges a version at a time: a refusal says for whom it stands until it is final.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "gossip/ring/topology.h"
#include "proto/peers.h"
#include "store/block/block_service.h"
#include "store/meta/kv.h"
#include "store/quorum/replicas.h"
#include "store/sync/named_versions.h"
#include "store/sync/orphan_search.h"

namespace covey {

struct OrphanSettings {
  // Of a version's newest block; and for how long this process has seen attachments that no row
  // names.
  Duration min_age = std::chrono::hours(1);
  Duration pause = std::chrono::hours(1);  // between passes, about
};

class Orphans final : public PeerHandler {
 public:
  // Everything outlives it. The caller registers it: peers.serve(PeerService::kOrphans, *this).
  Orphans(Runtime runtime, Scope& scope, Kv& kv, Peers& peers, const Topology& topology,
          BlockService& blocks, OrphanSettings settings);

  // `stretch` lengthens the pause after a pass that leaves nothing to follow up.
  Job job(std::function<Duration(Duration)> stretch = std::identity());
  // Looks at one partition. Returns how many versions it dropped. Errors: kUnavailable (not every
  // replica answers), kStale (the layout changes), kCorrupt, kIo, kNoSpace.
  Task<Result<size_t>> sweep(PartitionId home);
  uint64_t dropped() const { return dropped_; }

  Task<Result<PeerMessage>> serve(NodeId from, PeerMessage request) override;

 private:
  enum class Ask : uint8_t { kRefuse = 1, kDrop = 2, kLift = 3, kHints = 4 };
  enum class Answer : char { kNamed = '0', kRefused = '1', kBusy = '2' };
  using Suspect = SuspectVersion;
  using Suspects = std::vector<Suspect>;
  struct Question {
    Ask ask = Ask::kRefuse;
    uint32_t epoch = 0;
    PartitionId home = 0;
    Suspects suspects;
  };
  struct Look {
    std::string question;
    Event done;
    Result<std::vector<Answer>> answers =
        fail(ErrorCode::kConflict, "the metadata scan is still in progress");
  };
  static std::string encode(const Question& question);
  static Result<Question> decode(std::string_view bytes);

  // `extra_pause`: what the size of the node adds to the time between two passes.
  Task<Status> pass_if_due(Scope& scope, Duration extra_pause);
  Task<Status> pass(Scope& scope);
  // Old versions here that no row here names, and those this node has refused and not dropped.
  Task<Result<Suspects>> suspects(PartitionId home);
  Task<Status> drop_attachments(PartitionId home, VersionId object);
  Task<Status> find_own_refusals();
  void forget_own(PartitionId home, const VersionId& version);
  bool young(PartitionId home, const VersionId& version);

  Task<Result<std::vector<Answer>>> refuse(NodeId judge, Question question);
  Task<Result<std::vector<Answer>>> await_look(NodeId judge, Question question);
  Task<void> run_look(NodeId judge, Question question, std::shared_ptr<Look> look);
  Task<void> load(PartitionId home, Suspects suspects);
  Task<Status> lift(NodeId judge, PartitionId home, Suspects suspects);
  Task<Status> drop(PartitionId home, Suspects suspects);
  Task<Result<std::vector<Answer>>> ask(NodeId node, Question question);
  // kNamed: this node keeps rows for others (store/merged), and any of them may name a block.
  Result<Answer> hints_here() const;
  // Errors: kUnavailable (a member does not answer, or keeps hints).
  Task<Status> nobody_keeps_hints(PartitionId home);
  Task<Result<size_t>> judge(PartitionId home, Suspects suspects);

  Runtime runtime_;
  Scope& scope_;
  Kv& kv_;
  Peers& peers_;
  const Topology& topology_;
  BlockService& blocks_;
  OrphanSettings settings_;
  OrphanSearch search_;
  std::map<PartitionId, std::set<VersionId>> own_;  // refusals for this node as judge, not final
  bool own_found_ = false;
  Duration extra_pause_{0};  // before the next pass
  bool has_begun_ = false;
  bool follows_up_ = false;                      // the next pass does
  std::map<NodeId, std::weak_ptr<Look>> looks_;  // the latest for each judge
  std::optional<PartitionId> at_;                // under way
  uint64_t dropped_ = 0;
};

}  // namespace covey
