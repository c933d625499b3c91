// Backlog: the changes that this replica keeps for subscribers. It forgets what every cursor has
// passed, drops positions that a later change covers, and keeps the rest within a limit.
//
// Loop thread only.
#pragma once

#include <functional>
#include <map>

#include "base/async/jobs.h"
#include "base/async/runtime.h"
#include "store/register/service.h"

namespace covey {

class Backlog {
 public:
  // Everything outlives it. `limit_bytes` may change while the node runs.
  Backlog(Runtime runtime, Kv& kv, RegisterService& registers, const uint64_t& limit_bytes)
      : runtime_(runtime), kv_(kv), registers_(registers), limit_bytes_(limit_bytes) {}

  struct Stream {
    bool subscribed = false;
    bool left_behind = false;           // it has changes above its floor, or waiting rows
    uint64_t positions = 0, bytes = 0;  // about
    uint64_t replaced = 0;              // since they were counted
    bool counted = false, changed = true;
    bool awaits_mark = false;  // a row's committed mark comes without news
  };
  // The event streams of this replica that have subscribers or rows.
  const std::map<StreamName, Stream>& streams() const { return streams_; }
  // Visits those in the partitions that are `wanted`.
  void for_each_in(const std::function<bool(PartitionId)>& wanted,
                   const std::function<void(const StreamName&, const Stream&)>& visit) const;
  uint64_t bytes() const;
  Job job();

 private:
  Task<Status> pass(Scope& scope);
  Task<Status> find_streams();
  void take_news();
  void look_up_trimmed(const StreamName& name) const;
  // Adds the erasures to `batch`. False: the batch is full, and more is left.
  Result<bool> trim(const StreamName& name, Stream& stream, WriteBatch& batch);
  Result<bool> row_in_doubt(const StreamName& name, const Positions::At& at);
  Status look_at(const StreamName& name, Stream& stream) const;
  Task<Status> trim_all(Scope& scope);
  Task<Status> count(Scope& scope, StreamName name);
  Task<void> settle_rows(Scope& scope);
  Task<Status> keep_limit();
  // Returns the bytes that it frees.
  Task<Result<uint64_t>> drop_oldest(StreamName name, uint64_t bytes);

  Runtime runtime_;
  Kv& kv_;
  RegisterService& registers_;
  const uint64_t& limit_bytes_;
  std::map<StreamName, Stream> streams_;
  std::vector<RegisterKey> rows_in_doubt_;  // that this pass has met
  size_t batch_bytes_ = 256 * kKiB;         // of erasures; less if the journal takes no such batch
  bool found_ = false;                      // the event streams that were on disk at the start
};

}  // namespace covey
