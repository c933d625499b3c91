// ErasureService: the job that brings this node's blocks into the profile of their objects'
// classes.
//
// A pass first counts all partitions, and then works on those that need it. All replicas go through
// the versions in the same order, so copies go soon after the parity blocks have come. In a
// conversion to the other code a node also waits for the others, because it needs space for both
// codes until they follow.
//
// Loop thread only.
#pragma once

#include <deque>
#include <map>

#include "base/async/jobs.h"
#include "store/erasure/classes.h"
#include "store/erasure/coder.h"
#include "store/erasure/figures.h"
#include "store/erasure/profile_walk.h"

namespace covey {

class ErasureService final : public PeerHandler {
 public:
  struct Deps {  // everything outlives it
    Runtime runtime;
    Scope& scope;
    Kv& kv;
    Peers& peers;
    const Topology& topology;
    BlockService& blocks;
    ControlTables& tables;
    Duration pause;  // between two passes, at least
  };
  // Registers itself as the handler of PeerService::kErasure.
  explicit ErasureService(Deps deps);

  StorageClasses& classes() { return classes_; }
  const StorageClasses& classes() const { return classes_; }
  ErasureFigures figures() const;
  ErasureFigures figures(PartitionId home) const {
    return home < counted_.size() ? counted_[home] : ErasureFigures();
  }
  const Coverage& coverage() const { return deps_.blocks.coverage(); }
  // How much data this node converts, at most, before the other replicas have to catch up.
  uint64_t lead_bytes_max = kGiB;
  Job job();

  Task<Result<PeerMessage>> serve(NodeId from, PeerMessage request) override;

 private:
  struct Work {
    Coding coding;
    ErasurePlan plan;
    uint64_t to_move_bytes = 0;
    bool is_cut = false, has_blocks = false, was_prepared = false;
    void add_to(ErasureFigures& figures) const;
  };
  bool has_changed() const;
  Task<Status> pass();
  Task<Status> count_and_work();
  Task<Status> visit(PartitionId home, bool works);
  Result<Work> look_at(PartitionId home, const VersionId& version, const WantedProfile& wanted);
  Task<Status> work_on(PartitionId home, Work work);
  Task<Status> cut_prepared(PartitionId home);
  Task<Status> follow_hints();
  Task<Result<size_t>> cut(PartitionId home, std::vector<Coding> codings, bool tells);
  uint64_t allowed_lead() const;
  Task<Status> await_others(PartitionId home, std::vector<Coding> last);
  Task<Status> await_compaction();
  Task<Status> forget_gone(PartitionId home, std::map<VersionId, Work>& unused);
  Status note(Status done);
  Task<Status> forget_rows_of(PartitionId home);
  std::string why_no_coding(PartitionId home) const;
  JobProgress progress() const;

  Deps deps_;
  StorageClasses classes_;
  CopyClasses copies_;
  WorkBudget budget_;
  Coder coder_;
  std::vector<ErasureFigures> counted_;  // by partition
  std::vector<Coding> prepared_;         // of the partition at hand, and not yet asked about
  uint64_t prepared_bytes_ = 0;
  uint64_t lead_bytes_ = 0;  // converted since the other replicas last confirmed a version
  Duration period_{0};       // from the start of this pass to that of the next
  std::deque<ErasureMessage> hints_;
  TimePoint next_pass_;
  bool changed_ = false;                   // a class has, since the pass began
  StorageProfile any_;                     // as the pass began
  uint32_t replicas_ = 0, tolerance_ = 0;  // of the layout, likewise
  Status failed_;  // the first thing in this pass that an operator should hear of
  // Found in this pass. Each further try would read a block in vain.
  bool is_full_ = false, slow_is_full_ = false;
  bool is_ahead_ = false;  // of the other replicas, which did not catch up in this pass
  std::string waits_;
};

}  // namespace covey
