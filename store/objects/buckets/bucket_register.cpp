#include "store/objects/buckets/bucket_register.h"

#include <set>

#include "base/async/together.h"
#include "proto/rows.pb.h"
#include "proto/sorted_bytes.h"
#include "store/objects/buckets/step.h"
#include "store/objects/tables/tables.h"

namespace covey {

Mutation new_mutation(Rng& rng, std::string body) {
  Mutation mutation;
  mutation.operation = rng.id<OperationId>();
  mutation.body = std::move(body);
  return mutation;
}

Task<Result<rows::BucketRow>> BucketRegister::change(std::string name, uint64_t expect,
                                                     rows::BucketRow row, TimePoint deadline) {
  CO_TRY(row, co_await write(name, expect, row, deadline));
  if (row.available()) {
    CO_TRY_STATUS(co_await directory_.publish(name, row, step(runtime_.clock, deadline)));
    co_return row;
  }
  CO_TRY_STATUS(co_await fence(row, deadline));
  co_return row;
}

Task<Result<rows::BucketRow>> BucketRegister::write(std::string name, uint64_t expect,
                                                    rows::BucketRow row, TimePoint deadline) {
  rows::BucketMutation want;
  *want.mutable_row() = row;
  want.set_expect_generation(expect);
  Mutation mutation = new_mutation(runtime_.rng, kConditional + sorted_bytes(want));
  RegisterKey key = bucket_key(name, topology_.layout()->current.partitions());
  CO_TRY(std::string done, co_await registers_.mutate(std::move(key), std::move(mutation),
                                                      step(runtime_.clock, deadline)));
  directory_.remember(name, row);
  co_return row;
}

Task<Status> BucketRegister::remove(std::string name, uint64_t expect, TimePoint deadline) {
  rows::BucketMutation want;
  want.set_expect_generation(expect);
  want.set_remove(true);
  Mutation mutation = new_mutation(runtime_.rng, encode_mutation(false, want));
  RegisterKey key = bucket_key(name, topology_.layout()->current.partitions());
  CO_TRY(std::string done, co_await registers_.mutate(std::move(key), std::move(mutation),
                                                      step(runtime_.clock, deadline)));
  directory_.forget(name);
  co_return Status();
}

Task<Status> BucketRegister::reopen(std::string name, TimePoint deadline) {
  CO_TRY(rows::BucketRow row, co_await directory_.row(name, step(runtime_.clock, deadline)));
  if (row.deleting()) {
    uint64_t expect = row.generation();
    row.set_deleting(false);
    row.set_generation(expect + 1);
    CO_TRY(row, co_await write(name, expect, row, deadline));
  }
  BucketId id = BucketId::from_bytes(row.id()).value_or(BucketId{});
  co_return co_await available_->unseal(id, step(runtime_.clock, deadline));
}

Task<Status> BucketRegister::fence(rows::BucketRow row, TimePoint deadline) {
  Fence fence{BucketId::from_bytes(row.id()).value_or(BucketId{}), row.generation()};
  uint32_t partitions = topology_.layout()->current.partitions();
  std::set<PartitionId> fenced;
  for (uint32_t shard = 0; shard < row.index_shards(); ++shard) {
    fenced.insert(shard_partition(fence.bucket, shard, partitions));
  }
  std::vector<Task<Status>> asked;
  for (PartitionId partition : fenced)
    asked.push_back(registers_.fence(partition, fence, step(runtime_.clock, deadline)));
  co_return co_await together(std::move(asked));
}

}  // namespace covey
