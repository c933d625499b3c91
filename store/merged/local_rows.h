// LocalRows: a node's own part of available buckets: rows of the partitions that it replicates,
// hints for the replicas of others, and what it answers when it is asked.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/runtime.h"
#include "gossip/ring/topology.h"
#include "store/merged/clock.h"
#include "store/merged/messages.h"
#include "store/merged/row.h"
#include "store/merged/table.h"
#include "store/meta/kv.h"
#include "store/quorum/replicas.h"
#include "store/register/service.h"

namespace covey {

inline constexpr size_t kHintsMax = 100000;  // on one node; then writes get 503

class LocalRows {
 public:
  LocalRows(Runtime runtime, Kv& kv, RegisterService& registers, const Topology& topology,
            MergedClock& clock, NodeId self);

  // nullptr: no table of available buckets.
  const MergedTable* table(TableId id) const;
  // What is stored here of a key: `at` are its replicas. Errors: kCorrupt, kIo.
  struct Known {
    MergedRow row;
    uint64_t actor = 0;
    bool stored = false;
  };
  Result<Known> known(const RegisterKey& key, const Replicas& at);
  // Loads what known(), is_closed() and store() look up for the key (Kv::load).
  // `row`: an encoded row that is about to be joined, or empty.
  Task<bool> load(RegisterKey key, std::string row = {});
  // What is stored here of the attachments that the row names.
  Task<Result<std::vector<Attachment>>> attachments(RegisterKey key, std::string row);
  // No node takes writes to the bucket any more.
  Result<bool> is_closed(const BucketId& bucket);

  // ---- Changes: they count when `batch` is written.

  // A new actor for this node's writes to a partition that it replicates.
  Result<uint64_t> new_actor(PartitionId partition, WriteBatch& batch);
  // As a row, or as a hint if this node is no replica. Errors: kOverloaded (too many hints), those
  // of Acceptor::merge.
  Status store(const RegisterKey& key, const Replicas& at, const MergedRow& row, uint64_t actor,
               const std::vector<Attachment>& attachments, WriteBatch& batch);

  uint64_t hints() const { return hints_; }
  // Counts the hints anew. What comes and goes is counted as it does; what purging a partition
  // makes of rows is not.
  Status count_hints();
  // The replicas have it.
  void hint_erased();

  // To this node itself, or to another: what the answer says is durable here.
  Task<Result<MergedReply>> answer(MergedRequest request);

 private:
  // nullopt: it is not here. Errors: kUnavailable (a moved body cannot be read), kCorrupt, kIo.
  Task<Result<std::optional<std::string>>> attachment(PartitionId partition, AttachmentName name);
  void look_up(const MergedRequest& request);
  Status merge_here(const MergedRequest& request, WriteBatch& batch);
  void drop_unnamed(const RegisterKey& key, const MergedRow& before, const MergedRow& now,
                    WriteBatch& batch) const;
  void drop_overtaken(const RegisterKey& key, const std::vector<Attachment>& brought,
                      const MergedRow& now, WriteBatch& batch) const;
  Result<std::vector<MergedItem>> rows_here(const RegisterKey& begin, const std::string& end,
                                            size_t limit, bool& cut);
  Task<Result<bool>> live_here(BucketId bucket);

  Runtime runtime_;
  Kv& kv_;
  RegisterService& registers_;
  const Topology& topology_;
  MergedClock& clock_;
  NodeId self_;
  uint64_t hints_ = 0;
};

}  // namespace covey
