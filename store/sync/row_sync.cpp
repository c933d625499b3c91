#include "store/sync/row_sync.h"

namespace covey {

RowSync::RowSync(Runtime runtime, Kv& kv, RegisterService& registers, const Topology& topology,
                 Peers& peers)
    : topology_(topology),
      log_(change_log_of(kv)),
      peers_(runtime, topology, peers),
      own_(kv, registers, topology),
      roots_(runtime.loop, registers, own_),
      server_(runtime.loop, kv, registers, topology, peers_, own_, roots_),
      catch_up_(runtime.clock, kv, registers, peers_, own_, cursors_),
      settler_(runtime.clock, kv, registers, peers_, own_),
      tombstones_(runtime.loop, registers, peers_, own_) {}

Task<Result<std::vector<bool>>> RowSync::same_roots(NodeId node,
                                                    std::vector<PartitionId> partitions,
                                                    TimePoint deadline, Compare what) {
  SyncRequest request;
  request.verb = what == Compare::kChanges ? SyncVerb::kLogEnds : SyncVerb::kRoots;
  request.epoch = topology_.layout()->epoch;
  request.partitions = partitions;
  CO_TRY(SyncReply reply, co_await peers_.ask(node, std::move(request), deadline));
  if (reply.roots.size() != partitions.size())
    co_return fail(ErrorCode::kInvalid, "the reply does not match the requested partitions");
  std::vector<bool> same;
  for (size_t i = 0; i < partitions.size(); ++i) {
    if (what == Compare::kChanges) {
      const LogPosition cursor = cursors_.get(partitions[i], node);
      same.push_back(cursor != LogPosition() && cursor.hash() == reply.roots[i]);
      continue;
    }
    CO_TRY(uint64_t mine, co_await roots_.of(partitions[i]));
    same.push_back(mine == reply.roots[i]);
  }
  co_return same;
}

RowSync::Totals RowSync::totals() const {
  const RowCatchUp::Totals& rows = catch_up_.totals();
  return {.rows_pulled = rows.rows_pulled,
          .attachments_pulled = rows.attachments_pulled,
          .bytes_pulled = rows.bytes_pulled,
          .settled = rows.settled + settler_.settled(),
          .catch_ups = rows.catch_ups,
          .rows_served = server_.rows_served(),
          .tombstones_collected = tombstones_.collected()};
}

}  // namespace covey
