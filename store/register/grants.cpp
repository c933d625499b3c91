#include "store/register/grants.h"

#include <algorithm>

#include "base/core/seeded_bug.h"
#include "store/meta/node_rows.h"
#include "store/register/acceptor.h"

namespace covey {
namespace {

constexpr Duration kLookAtGrantsEvery = std::chrono::milliseconds(20);

Reply no_grant(std::string why) {
  return refusal({ErrorCode::kUnavailable, std::move(why), {}}).reply;
}

}  // namespace

LeaseGrants::LeaseGrants(Clock& clock, Kv& kv, Placement& placement, Scope& scope)
    : clock_(clock), kv_(kv), placement_(placement), scope_(scope) {
  const auto row = kv_.get(node_row_key(kLeasesRow));
  forgot_ = (!row || *row) && !SEEDED_BUG("lease-grantor-forgets");
  if (forgot_) scope_.spawn(outlast_last_process());
}

// Grants are not stored. One row says that there were some, so that other starts delay no write.
Task<void> LeaseGrants::outlast_last_process() {
  const bool slept = co_await scope_.sleep(clock_, kLeaseTime);
  if (!slept) co_return;
  forgot_ = false;
  if (noting_) co_return;
  WriteBatch batch;
  batch.erase(node_row_key(kLeasesRow));
  (void)co_await kv_.write(std::move(batch));  // if the row stays, the next start waits, too
}

NodeMask LeaseGrants::holders(PartitionId partition) {
  const auto at = placement_.for_looking(partition);
  if (!at || SEEDED_BUG("lease-not-named")) return 0;
  if (SEEDED_BUG("lease-epoch-forgets-grants") && !(*at)->sets.next.empty()) return 0;
  if (forgot_) return (*at)->mask_of((*at)->others);
  const TimePoint now = clock_.since_boot();
  NodeMask mask = 0;
  for (const auto& [node, grant] : grants_)
    if (now < grant.until && std::ranges::binary_search(grant.partitions, partition))
      mask |= (*at)->mask_of(node);
  return mask;
}

bool LeaseGrants::may_grant(const NodeId& to, const LeaseRequest& request) {
  return std::ranges::all_of(request.partitions, [&](PartitionId partition) {
    const auto at = placement_.of(partition);
    return at && (*at)->epoch == request.epoch && (*at)->sets.next.empty() && (*at)->self_in &&
           (*at)->has(to);
  });
}

Task<Reply> LeaseGrants::grant(NodeId to, LeaseRequest request) {
  if (!noted_ && !request.partitions.empty() && may_grant(to, request)) {
    noting_ = true;
    WriteBatch batch;
    batch.put(node_row_key(kLeasesRow), std::string(1, '\1'));
    batch.use_reserve();
    const Status stored = co_await kv_.write(std::move(batch));
    if (!stored) co_return refusal(stored.error()).reply;
    noted_ = true;
  }
  if (!noted_) co_return no_grant("this node is not granting read leases at the moment");

  Grant& grant = grants_[to];
  const std::pair number(request.from_boot, request.number);
  if (number <= grant.request && !SEEDED_BUG("lease-late-request"))
    co_return no_grant("the lease request was superseded by a later one");
  grant.request = number;
  std::ranges::sort(request.partitions);
  // The node has given back what it lists no longer.
  std::erase_if(grant.partitions, [&request](PartitionId partition) {
    return !std::ranges::binary_search(request.partitions, partition);
  });
  const TimePoint now = clock_.since_boot();
  if (now < grant.barred_until || !may_grant(to, request))
    co_return no_grant("this node is not granting read leases at the moment");
  grant.partitions = std::move(request.partitions);
  grant.until = now + kLeaseTime;
  co_return Reply();
}

Task<Reply> LeaseGrants::revoke(ReplicasRef at, PartitionId partition, NodeMask nodes) {
  // Nobody gets a lease while the layout is joint.
  for (const NodeId& node : at->others)
    if ((nodes & at->mask_of(node)) != 0 && at->sets.next.empty())
      grants_[node].barred_until = clock_.since_boot() + kLeaseBar;
  // The mask means other nodes under another epoch.
  while (placement_.epoch() == at->epoch) {
    if ((named(partition) & nodes) == 0 || SEEDED_BUG("lease-revoked-at-once")) co_return Reply();
    if (forgot_ && SEEDED_BUG("lease-revoke-after-restart")) co_return Reply();
    const bool slept = co_await scope_.sleep(clock_, kLookAtGrantsEvery);
    if (!slept) break;
  }
  co_return no_grant("the layout has changed, or this node is stopping");
}

}  // namespace covey
