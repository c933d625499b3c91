// What anti-entropy (store/sync) does to a replica: rows that other replicas have are joined,
// proven tombstones dropped.
#include <iterator>
#include <utility>

#include "store/register/replica.h"

namespace covey {

Status Replica::placed(PartitionId partition, uint32_t under) {
  TRY(ReplicasRef at, placement_.of(partition));
  if (at->epoch != under || !at->self_in)
    return fail(ErrorCode::kStale, "the layout has changed; the comparison must be repeated");
  return {};
}

Task<Result<std::vector<Merged>>> Replica::merge(PartitionId partition, uint32_t under,
                                                 std::vector<MergeRow> rows) {
  auto look_ups = [&] {
    KvVersion after = 0;
    (void)acceptor_.partition(partition, after);
    for (const MergeRow& row : rows) look_up_replaced(row.key, row.entry);
  };
  co_await kv_.load(look_ups);
  CO_TRY_STATUS(placed(partition, under));
  WriteBatch batch;
  std::vector<Merged> merged;
  for (const MergeRow& row : rows) {
    if (row.key.partition != partition || !row.entry.committed)
      co_return fail(ErrorCode::kInvalid,
                     "internal error: cannot merge an uncommitted metadata record");
    CO_TRY(Merged one, acceptor_.merge(row.key, row.entry, row.attachments, batch));
    merged.push_back(one);
    holdings_.heard(row.key, row.entry.rank.ballot);
    on_chosen(row.key, row.entry.rank);
  }
  batch.use_repair_share();
  Status written;
  if (!batch.empty()) written = co_await kv_.write(std::move(batch));
  // Nothing was done: rows need not come together, and attachments may come before their row.
  if (written.is(ErrorCode::kTooLarge) && rows.size() > 1) {
    auto half = rows.begin() + static_cast<ptrdiff_t>(rows.size() / 2);
    std::vector<MergeRow> rest(std::make_move_iterator(half), std::make_move_iterator(rows.end()));
    rows.erase(half, rows.end());
    CO_TRY(merged, co_await merge(partition, under, std::move(rows)));
    CO_TRY(std::vector<Merged> more, co_await merge(partition, under, std::move(rest)));
    merged.insert(merged.end(), more.begin(), more.end());
    co_return merged;
  }
  if (written.is(ErrorCode::kTooLarge) && !rows[0].attachments.empty()) {
    std::vector<Attachment> attachments = std::exchange(rows[0].attachments, {});
    CO_TRY_STATUS(co_await store_singly(partition, std::move(attachments)));
    co_return co_await merge(partition, under, std::move(rows));
  }
  CO_TRY_STATUS(std::move(written));
  co_return merged;
}

Task<Status> Replica::merge_fences(PartitionId partition, uint32_t under,
                                   std::vector<Fence> fences) {
  auto look_ups = [&] {
    for (const Fence& fence : fences) (void)acceptor_.fenced(partition, fence);
  };
  co_await kv_.load(look_ups);
  CO_TRY_STATUS(placed(partition, under));
  WriteBatch batch;
  for (const Fence& fence : fences) {
    CO_TRY_STATUS(acceptor_.merge_fence(partition, fence.bucket, fence.generation, batch));
  }
  batch.use_repair_share();
  if (!batch.empty()) {
    CO_TRY_STATUS(co_await kv_.write(std::move(batch)));
  }
  co_return Status();
}

Task<Result<size_t>> Replica::collect(PartitionId partition, uint32_t under,
                                      std::vector<CommitNotice> tombstones) {
  auto look_ups = [&] {
    KvVersion after = 0;
    (void)acceptor_.partition(partition, after);
    for (const CommitNotice& one : tombstones) (void)kv_.get(register_store_key(one.key));
  };
  co_await kv_.load(look_ups);
  CO_TRY_STATUS(placed(partition, under));
  WriteBatch batch;
  CO_TRY(size_t dropped, acceptor_.collect(partition, tombstones, batch));
  // What was learnt of these keys names rows that are gone; the next write learns again.
  for (const CommitNotice& one : tombstones) holdings_.learnt.forget(register_store_key(one.key));
  if (!batch.empty()) {
    CO_TRY_STATUS(co_await kv_.write(std::move(batch)));
  }
  co_return dropped;
}

}  // namespace covey
