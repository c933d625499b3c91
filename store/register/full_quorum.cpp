#include "store/register/full_quorum.h"

#include <algorithm>

#include "base/core/seeded_bug.h"
#include "store/register/attempt.h"

namespace covey {
namespace {

// A lease holder whose disk is this much slower than the majority's is not waited for.
constexpr Duration kLeaseHolderPatience = std::chrono::milliseconds(100);

// A quarter of the time at most, so that the leases can still run out.
TimePoint end_of_step(ReplicaCalls& calls, Duration step, TimePoint deadline) {
  const TimePoint now = calls.clock().now();
  return calls.within(step, now + (deadline - now) / 4);
}

std::string encode_revoke(const Replicas& at, PartitionId partition, NodeMask holders) {
  RevokeRequest request;
  request.epoch = at.epoch, request.key.partition = partition, request.holders = holders;
  return encode_request(request);
}

}  // namespace

Task<bool> await_lease_holders(ReplicaCalls& calls, ReplicasRef at, PartitionId partition,
                               Majority majority, Replies replies, TimePoint deadline) {
  deadline = calls.extended(deadline);
  auto without = [&at](NodeMask mask, const std::vector<NodeId>& nodes) {
    return static_cast<NodeMask>(mask & ~at->mask_of(nodes));
  };
  NodeMask awaited = without(majority.named, majority.nodes);
  const TimePoint patience = end_of_step(calls, kLeaseHolderPatience, deadline);
  for (bool more = true; more && (awaited & at->mask_of(replies.silent())) != 0;) {
    more = co_await calls.more(replies, patience);
    awaited = without(awaited, replies.who(said_yes));
  }
  if (SEEDED_BUG("lease-refusal-counts")) awaited &= at->mask_of(replies.silent());
  if (awaited == 0) co_return true;

  // A node that confirms the key again asks a replica of the majority, which has the row by now.
  Replies cleared;
  ForgetRequest request;
  request.epoch = at->epoch, request.key.partition = partition;
  const std::string forget = encode_request(request);
  for (const NodeId& node : at->all)
    if ((awaited & at->mask_of(node)) != 0) calls.ask(cleared, node, forget, deadline);
  const TimePoint silent = end_of_step(calls, kFailOverAfter, deadline);
  for (bool more = true; more && !cleared.complete();) more = co_await calls.more(cleared, silent);
  awaited = without(awaited, cleared.who(said_yes));
  if (awaited == 0) co_return true;

  const std::string revoke = encode_revoke(*at, partition, awaited);
  for (const NodeId& node : majority.nodes) calls.ask(cleared, node, revoke, deadline);
  while (true) {
    std::vector<NodeId> yes = cleared.who(said_yes);
    if (without(awaited, yes) == 0) co_return true;
    std::erase_if(yes, [&](const NodeId& node) { return !has_node(majority.nodes, node); });
    if (at->sets.quorum(yes)) co_return true;
    const bool more = co_await calls.more(cleared, deadline);
    if (!more) co_return false;
  }
}

// Every lease rests on a replica of each quorum, and none of these grants one again.
Task<Status> outlast_leases(ReplicaCalls& calls, PartitionId partition, TimePoint deadline) {
  CO_TRY(const ReplicasRef at, calls.replicas(partition));
  if (at->sets.next.empty()) co_return fail(ErrorCode::kUnavailable, "the layout has changed");
  const std::string revoke = encode_revoke(*at, partition, at->mask_of(at->all));
  Replies replies;
  for (const NodeId& node : at->all) calls.ask(replies, node, revoke, deadline);
  while (!at->sets.quorum(replies.who(said_yes))) {
    const bool more = co_await calls.more(replies, deadline);
    if (!more) co_return std::unexpected<Error>(no_quorum());
  }
  co_return Status();
}

}  // namespace covey
