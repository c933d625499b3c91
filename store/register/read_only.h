// ReadOnlyRegisters: the registers as an operator may want them while no quorum answers. Then reads
// return what the replicas that do answer have: normally all but the writes of the last moments.
// Nothing is written, promised or settled, so whoever comes back finds everything as it was.
#pragma once

#include <string>
#include <utility>

#include "store/register/service.h"

namespace covey {

class ReadOnlyRegisters final : public Registers {
 public:
  explicit ReadOnlyRegisters(RegisterService& registers) : registers_(registers) {}

  // Off at first: then all is as in registers.h.
  void set(bool read_only) { on_ = read_only; }
  bool on() const { return on_; }

  Task<Result<std::string>> mutate(RegisterKey key, Mutation mutation,
                                   TimePoint deadline) override {
    if (on_) return refuse<std::string>();
    return registers_.mutate(std::move(key), std::move(mutation), deadline);
  }
  Task<Result<ReadResult>> read(RegisterKey key, bool with_inline, Fence fence,
                                TimePoint deadline) override {
    if (on_)
      return registers_.local_reads().read_left(std::move(key), with_inline, fence, deadline);
    return registers_.read(std::move(key), with_inline, fence, deadline);
  }
  Task<Result<RangePage>> range(RangeQuery query, TimePoint deadline) override {
    if (on_) return registers_.local_reads().range_left(std::move(query), deadline);
    return registers_.range(std::move(query), deadline);
  }
  Task<Result<ReadResult>> read_as(ReadMode mode, RegisterKey key, bool with_inline, Fence fence,
                                   TimePoint deadline) override {
    if (on_) return read(std::move(key), with_inline, fence, deadline);
    return registers_.read_as(mode, std::move(key), with_inline, fence, deadline);
  }
  Task<Status> put_attachments(PartitionId partition, std::vector<Attachment> rows, Fence fence,
                               TimePoint deadline) override {
    if (on_) return refuse<void>();
    return registers_.put_attachments(partition, std::move(rows), fence, deadline);
  }
  Task<Result<std::string>> read_attachment(PartitionId partition, VersionId owner,
                                            std::string suffix, TimePoint deadline) override {
    return registers_.read_attachment(partition, owner, std::move(suffix), deadline);
  }
  Task<Status> fence(PartitionId partition, Fence fence, TimePoint deadline) override {
    if (on_) return refuse<void>();
    return registers_.fence(partition, fence, deadline);
  }
  Task<Result<std::vector<WallTime>>> clocks(PartitionId partition, TimePoint deadline) override {
    return registers_.clocks(partition, deadline);
  }
  SiteShortcuts* shortcuts() override { return on_ ? nullptr : registers_.shortcuts(); }
  Result<LocalState> local(const RegisterKey& key) override { return registers_.local(key); }

 private:
  template <class T>
  static Task<Result<T>> refuse() {
    co_return fail(ErrorCode::kUnavailable,
                   "this node is read-only because it cannot reach a quorum");
  }

  RegisterService& registers_;
  bool on_ = false;
};

}  // namespace covey
